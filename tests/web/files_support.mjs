// What the tests of files, uploads and sharing have in common.
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { client, eventually, given, pick } from "./harness.mjs";

/** A disk as its user sees it through the APIs. `contents` maps paths to bytes. */
export function diskOf(who, name) {
  const { s3, disk } = client(who);
  const object = (path) => `${name}/${path.split("/").map(encodeURIComponent).join("/")}`;
  const call = (method, route, body) => disk(method, `${name}/${route}`, body);
  return {
    name,
    call,
    async put(contents) {
      const operations = Object.entries(contents).map(([path, data]) =>
        path.endsWith("/") ? { op: "mkdir", path } : { op: "put", path, data: Buffer.from(data).toString("base64") },
      );
      const { results } = await call("POST", "operations", { operations });
      const failed = results.find(({ error }) => error);
      if (failed) throw new Error(failed.error.message);
    },
    write: (path, data) => s3("PUT", object(path), data),
    read: async (path) => Buffer.from(await (await s3("GET", object(path))).arrayBuffer()),
    text: async (path) => (await s3("GET", object(path))).text(),
    entry: (path) => call("GET", `node?path=${encodeURIComponent(path)}`),
    names: async (path) => (await call("GET", `children?path=${encodeURIComponent(path)}`)).entries.map((one) => one.name).sort(),
  };
}

export async function homeOf(who) {
  const { disks } = await client(who).disk("GET", "disks");
  return diskOf(who, disks.find(({ home }) => home).name);
}

export const button = (scope, name) => scope.getByRole("button", { name, exact: true });
export const dialog = (page) => page.getByRole("dialog");
export const entry = (page, name) => page.locator(".entry").filter({ has: page.getByText(name, { exact: true }) });
export const shownNames = (page) => page.locator(".entry .name").allTextContents();
export const see = (scope, text) => scope.getByText(text).first().waitFor();

export async function choose(page, menu, item) {
  await button(page, menu).click();
  await pick(page.getByRole("menuitem", { name: item, exact: true }));
}

/** Chooses from the menu of a file or folder. */
export const act = (page, name, item) => choose(page, `Actions for ${name}`, item);

export async function submit(page, name) {
  await button(dialog(page), name).click();
  await dialog(page).waitFor({ state: "detached" });
}

/** The name and the bytes of the download that `start` causes. */
export async function downloaded(page, start) {
  const [download] = await Promise.all([page.waitForEvent("download"), start()]);
  const path = await download.path();
  return { name: download.suggestedFilename(), path, bytes: readFileSync(path) };
}

/** Maps the paths in a zip to their text, after checking it. */
export function unzipped({ path }) {
  const script =
    "import json,sys,zipfile; z = zipfile.ZipFile(sys.argv[1]); print(json.dumps({n: z.read(n).decode() for n in z.namelist()}))";
  return JSON.parse(execFileSync("/usr/bin/python3", ["-c", script, path]));
}

/** Writes files and empty folders into a fresh folder, and returns the paths of what is directly in it. */
export function localFiles(contents) {
  const top = mkdtempSync(join(given.directory, "local-"));
  for (const [path, data] of Object.entries(contents)) {
    mkdirSync(path.endsWith("/") ? join(top, path) : dirname(join(top, path)), { recursive: true });
    if (!path.endsWith("/")) writeFileSync(join(top, path), data);
  }
  return [...new Set(Object.keys(contents).map((path) => join(top, path.split("/")[0])))];
}

/** Drags files and folders from the desktop into the window, or onto the element `onto`. */
export async function drop(page, files, onto) {
  const { x, y } = onto ? await onto.boundingBox().then((box) => ({ x: box.x + 200, y: box.y + 20 })) : { x: 300, y: 450 };
  const devtools = await page.context().newCDPSession(page);
  const drag = (type) =>
    devtools.send("Input.dispatchDragEvent", { type, x, y, data: { items: [], files, dragOperationsMask: 1 } });
  await eventually(async () => {
    await drag("dragEnter");
    await drag("dragOver");
    return page.locator(".drop-zone").isVisible();
  });
  await drag("drop");
}

export async function pickFiles(page, start, files) {
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), start()]);
  await chooser.setFiles(files);
}

/** A PNG picture, drawn by the browser. */
export async function picture(page, width, height) {
  const draw = (size) => {
    const canvas = Object.assign(document.createElement("canvas"), size);
    const context = canvas.getContext("2d");
    context.fillStyle = "teal";
    context.fillRect(0, 0, size.width, size.height);
    return canvas.toDataURL();
  };
  return Buffer.from((await page.evaluate(draw, { width, height })).split(",")[1], "base64");
}

export const widthOf = (image) => image.evaluate((element) => element.naturalWidth);
