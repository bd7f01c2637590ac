import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { chromium } from "playwright-core";
import {
  act,
  button,
  choose,
  dialog,
  diskOf,
  downloaded,
  entry,
  homeOf,
  localFiles,
  pickFiles,
  see,
  shownNames,
  submit,
} from "./files_support.mjs";
import { client, eventually, given, go, HOSTILE_NAMES, inspect, LAN_HOST, open, pick, run } from "./harness.mjs";

const { alice, bob, carol, dan, boss } = given;
const home = await homeOf(alice);
const [hostile] = HOSTILE_NAMES;

const area = (page) => page.getByLabel("Your text", { exact: true });
const editorOf = async (disk, path) => `/edit/${disk.name}/${(await disk.entry(path)).id}`;
const sortedNames = async (page) => (await shownNames(page)).sort();
const visit = (page, name) => page.getByRole("link", { name, exact: true }).click();

async function save(page, name = "Save") {
  await button(page, name).click();
  await see(page, /^Saved ·/);
}

function interceptOnce(page, pattern, handle) {
  let calls = 0;
  return page.route(pattern, (route) => (calls++ === 0 ? handle(route) : route.continue()));
}

async function operate(disk, path, operation) {
  const operations = [{ node: (await disk.entry(path)).id, if_revision: "*", ...operation }];
  assert.equal((await disk.call("POST", "operations", { operations })).results[0].error, undefined);
}
const move = (disk, from, path) => operate(disk, from, { op: "move", path });
const remove = (disk, path) => operate(disk, path, { op: "delete", recursive: true });

async function teamDisk(name, ...members) {
  await client(boss).disk("POST", "disks", { name });
  for (const { user } of members) await diskOf(boss, name).call("PUT", "members", { user, role: "editor" });
  return members.map((who) => diskOf(who, name));
}

async function editing() {
  await home.put({ "notes/": "" });
  const page = await open(alice, "/files?path=notes");
  await button(page, "New text file").click();
  await dialog(page).getByLabel("Name").fill("plan");
  await submit(page, "Create");
  await area(page).fill(`# 计划\n${hostile}\n`);
  await button(page, "Preview").click();
  await page.getByRole("heading", { name: "计划" }).waitFor();
  await move(home, "notes/plan.md", "notes/a.md");
  await page.keyboard.press("Control+s");
  await see(page, /^Saved ·/);
  assert.equal(await home.text("notes/a.md"), `# 计划\n${hostile}\n`);
  await button(page, "Close").click();
  await act(page, "a.md", "Open");
  await dialog(page).getByRole("link", { name: "Edit" }).click();

  // The other write arrives after the editor's own check.
  await area(page).fill("mine");
  await interceptOnce(page, /operations$/, (route) => home.write("notes/a.md", "theirs").then(() => route.continue()));
  await button(page, "Save").click();
  const theirs = () => page.getByLabel("On the server").inputValue();
  await eventually(theirs, "theirs");
  await inspect(page, "editor-conflict");
  await home.write("notes/a.md", "theirs again");
  await button(page, "I have merged: replace the file").click();
  await eventually(theirs, "theirs again");
  assert.equal(await home.text("notes/a.md"), "theirs again");
  await area(page).fill("merged");
  await save(page, "I have merged: replace the file");
  assert.equal(await home.text("notes/a.md"), "merged");

  await area(page).fill("draft");
  await home.write("notes/a.md", "newest");
  await page.reload();
  await see(page, "unsaved draft");
  await button(page, "Save").click();
  await button(page, "Save as a copy").click();
  await page.getByRole("heading", { name: "a (2).md" }).waitFor();
  assert.deepEqual([await home.text("notes/a.md"), await home.text("notes/a (2).md")], ["newest", "draft"]);
}

async function earlyNavigation() {
  const page = await open(alice, "/account");
  await page.locator("h1").waitFor();
  // Leaves the start page after it is rendered, and before its effects have run.
  const hash = await page.evaluate(async () => {
    const changed = new Promise((resolve) => addEventListener("hashchange", resolve, { once: true }));
    location.hash = "/";
    await changed;
    await Promise.resolve();
    location.hash = "/account";
    await new Promise((resolve) => setTimeout(resolve, 500));
    return location.hash;
  });
  assert.equal(hash, "#/account");
}

async function formats() {
  const page = await open(alice);
  const encoders = {
    "windows.txt": (text) => Buffer.from(`\ufeff${text.replaceAll("\n", "\r\n")}`),
    "mac.txt": (text) => Buffer.from(text.replaceAll("\n", "\r")),
    "little.txt": (text) => Buffer.from(`\ufeff${text.replaceAll("\n", "\r\n")}`, "utf16le"),
    "big.txt": (text) => Buffer.from(`\ufeff${text}`, "utf16le").swap16(),
  };
  const text = "\n文件\u00a0😀\n\tend ";
  for (const [path, encode] of Object.entries(encoders)) {
    await home.call("POST", "operations", {
      operations: [{ op: "put", path, mode: 0o755, data: encode(text).toString("base64") }],
    });
    await go(page, await editorOf(home, path));
    await page.getByRole("heading", { name: path }).waitFor();
    await page.keyboard.type("é\n");
    await save(page);
    assert.deepEqual([await home.read(path), (await home.entry(path)).mode], [encode(`é\n${text}`), 0o755], path);
  }
  for (const [path, bytes, reason] of [
    ["latin.txt", Buffer.from("café", "latin1"), "not text in UTF-8"],
    ["mixed.txt", "a\r\nb\n", "mixes kinds of line ends"],
    ["binary.txt", "a\0b", "not text in UTF-8"],
    ["large.txt", "x".repeat(2 ** 20 + 1), "at most 1 MiB"],
  ]) {
    await home.write(path, bytes);
    await go(page, await editorOf(home, path));
    await see(page, reason);
  }
}

async function typedTextSurvives() {
  await home.put({ "gone/kept.txt": "one" });
  const page = await open(alice, "/files?path=gone");
  await act(page, "kept.txt", "Edit");
  await area(page).fill("two");
  await interceptOnce(page, /operations$/, (route) => route.fetch().then(() => route.abort()));
  await button(page, "Save").click();
  await see(page, "Your text was not saved");
  await save(page); // its own write is no conflict

  await area(page).fill("three");
  await interceptOnce(page, /operations$/, (route) =>
    area(page)
      .fill("typed meanwhile")
      .then(() => route.continue()),
  );
  await button(page, "Save").click();
  await eventually(() => home.text("gone/kept.txt"), "three");
  await remove(home, "gone");
  const later = await page.context().newPage();
  await page.close();
  await later.goto(`${given.console}/console/#/recent`);
  await visit(later, "kept.txt");
  await button(later, "Save").click();
  await see(later, "moved or deleted");
  assert.equal(String((await downloaded(later, () => button(later, "Download your text").click())).bytes), "typed meanwhile");
  await button(later, "Save as a copy").click();
  await eventually(async () => later.url().endsWith(await editorOf(home, "kept.txt")));
  assert.equal(await home.text("kept.txt"), "typed meanwhile");

  await later.reload();
  await area(later).fill("private words");
  const isStored = () => later.evaluate(() => JSON.stringify(localStorage).includes("private words"));
  assert.ok(await isStored());
  await button(later, "Sign out").click();
  await see(dialog(later), "Your changes to kept.txt are not saved");
  await submit(later, "Sign out");
  await button(later, "Sign in").waitFor();
  assert.ok(!(await isStored()));
}

async function finding() {
  const own = await homeOf(bob);
  const [team, ofCarol] = await teamDisk("team", bob, carol);
  await own.put({ "Résumé 2026.txt": "cv", "2026/beach.HEIC": "" });
  await team.put({ "work/2026 resume.md": "# Team", "work/old.txt": "" });
  const page = await open(bob);
  await act(page, "2026", "Add to favorites");
  await entry(page, "2026").getByRole("img", { name: "Favorite" }).waitFor();
  await button(page, "Clear the selection").click();
  await page.getByRole("searchbox").fill("resume 20??");
  await eventually(() => shownNames(page), ["Résumé 2026.txt"]);
  await visit(page, "Search all disks");
  await eventually(() => shownNames(page), ["2026 resume.md", "Résumé 2026.txt"]);
  await inspect(page, "search");
  await act(page, "2026 resume.md", "Add to favorites");
  await entry(page, "2026 resume.md").getByRole("img", { name: "Favorite" }).waitFor();
  await button(page, "Clear the selection").click();
  await page.getByRole("searchbox").fill("");
  for (const [kind, name] of [
    ["Pictures", "beach.HEIC"],
    ["Folders", "2026,work"],
  ]) {
    await page.getByLabel("Kind of file").selectOption(kind);
    await eventually(() => shownNames(page), name.split(","));
  }

  await ofCarol.write("work/2026 resume.md", "# Changed");
  await move(ofCarol, "work/2026 resume.md", `work/${hostile}`);
  await remove(team, "work/old.txt");
  await team.put({ "work/done/": "" });
  await move(ofCarol, `work/${hostile}`, "work/done/cv.md");
  await team.put({ "elsewhere/": "" });
  await go(page, "/disks/team");
  await act(page, "work", "Activity");
  await eventually(
    async () => (await page.locator(".activity p").allTextContents()).slice(0, 5),
    [
      `Moved by carol · was ${hostile}`,
      "Added by bob",
      "Deleted by bob",
      "Renamed by carol · was 2026 resume.md",
      "Changed by carol",
    ],
  );
  await inspect(page, "activity");
  await submit(page, "Close");

  await move(team, "work", "archive");
  await visit(page, "Recent");
  await eventually(() => sortedNames(page), ["Résumé 2026.txt", "beach.HEIC", "cv.md"]);
  await act(page, "cv.md", "Open");
  await page.getByRole("heading", { name: "Changed" }).waitFor();
  await submit(page, "Close");
  await visit(page, "Favorites");
  await eventually(() => shownNames(page), ["2026", "cv.md"]);
  await see(page, "team/archive/done/");
  await diskOf(boss, "team").call("DELETE", "members?user=bob");
  await act(page, "2026", "Remove from favorites");
  await see(page, "1 disk could not be read");
  await eventually(() => shownNames(page), []);
}

async function sharedWithMe() {
  await home.put({ "private/given/tax.txt": "a", "private/tax single.txt": "b", "private/tax secret.txt": "c" });
  for (const path of ["private/given", "private/tax single.txt"])
    await home.call("PUT", "members", { path, user: "bob", role: "editor" });
  const page = await open(bob, "/search?q=tax");
  for (const name of ["tax.txt", "tax single.txt"]) {
    await eventually(() => sortedNames(page), ["tax single.txt", "tax.txt"]);
    await act(page, name, "Add to favorites");
    await entry(page, name).getByRole("img", { name: "Favorite" }).waitFor();
    await act(page, name, "Edit");
    await area(page).fill("by bob");
    await save(page);
    await page.goBack();
  }
  assert.deepEqual([await home.text("private/given/tax.txt"), await home.text("private/tax single.txt")], ["by bob", "by bob"]);
  await move(home, "private/given/tax.txt", "private/tax.txt");
  for (const name of ["Recent", "Favorites"]) {
    await visit(page, name);
    await page.getByRole("heading", { name }).waitFor();
    await page.locator(".spinner").first().waitFor({ state: "detached" });
    await eventually(() => shownNames(page), ["tax single.txt"]);
  }
  await act(page, "tax single.txt", "Edit");
  await choose(page, "Actions", "Save as a copy");
  await eventually(async () => (await homeOf(bob)).text("tax single.txt"), "by bob");
}

async function searchesAgree() {
  const names = ["a (1).pdf", "a.pdf.bak", "Café 😀.txt", "x+y[2].txt", "年度报告.doc", "pdf/", "pdf/notes.txt"];
  const [disk] = await teamDisk("names", carol);
  await disk.put(Object.fromEntries(names.map((name) => [name, ""])));
  await client(boss).s3("PUT", "plain");
  for (const name of names) await diskOf(boss, "plain").write(name, "");
  const page = await open(boss, "/buckets/plain");
  for (const query of ["*.pdf", "CAFE ?.t", "(1)|y[", "年??告", "pdf */", "a*p*b", "notes pdf", "pdf"]) {
    const { entries } = await disk.call("GET", `search?q=${encodeURIComponent(query)}`);
    assert.ok(entries.length > 0, query);
    await go(page, `/buckets/plain?q=${encodeURIComponent(query)}`);
    await eventually(() => sortedNames(page), entries.map(({ name }) => name).sort());
  }
}

/** The photos all have one size, and differ only in their last byte. Returns how many bytes the page has downloaded. */
async function uploadPhotos(page, disk, folder, size) {
  const start = randomBytes(size - 1);
  const photo = (last) => Buffer.concat([start, Buffer.from(last)]);
  await disk.write(`${folder}/renamed.jpg`, photo("a"));
  await disk.write(`${folder}/IMG_2.jpg`, photo("x"));
  let fetched = 0;
  page.on("response", (response) => response.status() === 206 && (fetched += Number(response.headers()["content-length"])));
  // Another phone takes the name first.
  await interceptOnce(page, /IMG_3\.jpg\?/, (route) => disk.write(`${folder}/IMG_3.jpg`, "y").then(() => route.continue()));
  await go(page, `/files?path=${folder}`);
  await entry(page, "renamed.jpg").waitFor();
  const files = localFiles({ "IMG_1.jpg": photo("a"), "IMG_2.jpg": photo("b"), "IMG_3.jpg": photo("c"), "twin.jpg": photo("c") });
  for (const skipped of [2, 4]) {
    await pickFiles(page, () => choose(page, "Upload", "Upload new photos and videos"), files);
    await page.getByText(`${skipped} were there already`).waitFor({ timeout: 120_000 });
  }
  const expected = {
    "IMG_2 (2).jpg": photo("b"),
    "IMG_2.jpg": photo("x"),
    "IMG_3 (2).jpg": photo("c"),
    "IMG_3.jpg": Buffer.from("y"),
    "renamed.jpg": photo("a"),
  };
  assert.deepEqual(await disk.names(folder), Object.keys(expected));
  for (const [name, bytes] of Object.entries(expected)) assert.ok(bytes.equals(await disk.read(`${folder}/${name}`)), name);
  return fetched;
}

async function phone() {
  const page = await open(dan, "/files", { phone: true });
  const size = 2 << 20;
  assert.ok((await uploadPhotos(page, await homeOf(dan), "Camera", size)) < size, "photos are compared without a download");
  await inspect(page, "photos-phone");
  await eventually(async () => {
    const { user_quota } = await client(dan).disk("GET", "usage");
    return user_quota.used > 4 * size;
  });
  await page.reload();
  await button(page, "Main menu").click();
  await see(page, "You: 8 MiB / 100 MiB");
}

async function photosOverPlainHttp() {
  const page = await open(null, `${given.console.replace("127.0.0.1", LAN_HOST)}/console/`);
  await page.getByLabel("Tenant").fill(carol.tenant);
  await page.getByLabel("User name").fill(carol.user);
  await page.getByLabel("Password", { exact: true }).fill(carol.password);
  await button(page, "Sign in").click();
  await button(page, "Upload").waitFor();
  assert.equal(await page.evaluate(() => isSecureContext), false);
  await uploadPhotos(page, await homeOf(carol), "Camera", 9 << 20);
}

// In a profile of its own, as a private window installs nothing.
async function installing() {
  const options = { executablePath: given.chromium, args: ["--disable-gpu", "--no-proxy-server"] };
  const context = await chromium.launchPersistentContext(`${given.directory}/profile`, options);
  try {
    const page = await context.newPage();
    const devtools = await context.newCDPSession(page);
    const obstacles = async () => (await devtools.send("Page.getInstallabilityErrors")).installabilityErrors;
    await page.goto(`${given.console}/console/licenses.txt`);
    assert.notDeepEqual(await obstacles(), []);
    await page.goto(`${given.console}/console/`);
    await eventually(obstacles, []);
  } finally {
    await context.close();
  }
}

async function linkShownAndEdited() {
  await home.put({ "linked.txt": "linked" });
  const { id, url, expires } = await home.call("POST", "links", { path: "linked.txt", access: "download", max_downloads: 1 });
  const page = await open(alice, "/links");
  await button(page, "Edit").click();
  await page.getByLabel("Download limit").fill("");
  await page.getByLabel("Ask for an access code").check();
  await page.getByLabel("New access code").fill("tulip-42");
  await inspect(page, "link-edit");
  await submit(page, "Save");
  await see(page, /^0 downloads/);
  assert.equal((await home.call("GET", `link?id=${id}`)).expires, expires);
  await button(page, "Edit").click();
  await dialog(page).getByLabel("Expires").selectOption("Never");
  await submit(page, "Save");
  await see(page, "Never");
  await button(page, "Show").click();
  assert.equal(await dialog(page).locator("code").textContent(), url);
  const unlock = async (code) => (await fetch(`${url}/unlock`, { method: "POST", body: JSON.stringify({ code }) })).status;
  assert.deepEqual([await unlock("a wrong one"), await unlock("tulip-42")], [403, 200]);
}

async function layouts() {
  const disk = await homeOf(dan);
  const path = "家庭/购物清单 for the long weekend.md";
  await disk.put({ [path]: "# 周末\n\n- [x] milk\n- [ ] 茶叶\n" });
  await disk.call("PUT", `favorites?path=${encodeURIComponent(path)}`);
  await disk.call("POST", "links", { path, access: "download", code: "tulip-42" });
  for (const [suffix, options] of Object.entries({ en: {}, "phone-zh": { phone: true, language: "zh-CN" } })) {
    const page = await open(dan, "/files", options);
    const press = (name) => page.getByRole("button", { name }).click();
    const look = async (name, selector) => {
      await page.locator(selector).first().waitFor();
      await inspect(page, `${name}-${suffix}`);
    };
    await press(/Actions for 家庭|家庭 的操作/);
    await pick(page.getByRole("menuitem", { name: /Activity|动态/ }));
    await look("activity", ".activity");
    for (const route of ["search?kind=documents", "recent", "favorites"]) {
      await go(page, `/${route}`);
      await page.locator(`[aria-current][href="#/${route.split("?")[0]}"]`).waitFor({ state: "attached" });
      await look(route.split("?")[0], ".starred");
    }
    await press(/grid|网格/i);
    await look("favorites-grid", ".tiles .starred");
    await go(page, "/links");
    await look("links", ".link-buttons");
    await press(/^(Show|查看)$/);
    await look("link-shown", "dialog code");
    await page.keyboard.press("Escape");
    await press(/Edit|编辑/);
    await look("link-edit", "dialog select");
    await go(page, await editorOf(disk, path));
    await press(/Preview|预览/);
    await look("editor", ".markdown");
  }
}

const groups = {
  basics: [editing, formats, finding, phone, linkShownAndEdited],
  editor: [earlyNavigation, typedTextSurvives],
  search: [sharedWithMe, searchesAgree],
  devices: [photosOverPlainHttp, installing, layouts],
};
await run(...groups[given.group]);
