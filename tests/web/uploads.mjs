import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { utimesSync } from "node:fs";
import {
  button,
  choose,
  dialog,
  diskOf,
  drop,
  entry,
  homeOf,
  localFiles,
  pickFiles,
  see,
  shownNames,
  submit,
} from "./files_support.mjs";
import { client, eventually, given, HOSTILE_NAMES, inspect, open, run } from "./harness.mjs";

const { alice, boss, root } = given;
const home = await homeOf(alice);
const MIB = 1 << 20;
const LARGE = randomBytes(11 * MIB); // three parts

const tray = (page) => page.getByRole("region", { name: "Uploads" });
const openUploads = async (bucket) =>
  (await (await client(boss).s3("GET", `${bucket}?uploads`)).text()).split("<Upload>").length - 1;

async function openFolder(name) {
  await home.put({ [`${name}/`]: "" });
  return open(alice, `/files?path=${name}`);
}

/** Cuts the connection of the last part while `cut` is set, and records the parts that arrive. */
async function unreliable(page) {
  const line = { cut: true, arrived: [] };
  await page.route(/number=3/i, (route) => (line.cut ? route.abort("connectionreset") : route.continue()));
  page.on("response", (response) => {
    const number = /number=(\d+)/i.exec(response.url())?.[1];
    if (number && response.ok() && response.request().method() === "PUT") line.arrived.push(number);
  });
  return line;
}

async function firstMinute() {
  const small = Object.fromEntries(Array.from({ length: 250 }, (_, index) => [`Trip/notes/${index}.txt`, `note ${index}`]));
  const odd = Object.fromEntries(HOSTILE_NAMES.map((name) => [`Trip/odd/${name}`, randomBytes(300_000)]));
  const files = localFiles({ ...small, ...odd, "Trip/nothing/": "", "Trip/empty": "", "Trip/film.bin": LARGE });
  for (const path of ["notes/7.txt", "film.bin"]) utimesSync(`${files[0]}/${path}`, 1e9, 1e9);
  const page = await open(root, "/files");
  await see(page, "Drag a folder here");
  await inspect(page, "upload-welcome");
  await drop(page, files);
  await see(tray(page), "257 uploads finished");
  await entry(page, "Trip").waitFor();
  await inspect(page, "upload-finished");

  const disk = diskOf(root, "my-files");
  assert.deepEqual(await disk.names("Trip"), ["empty", "film.bin", "notes", "nothing", "odd"]);
  assert.equal((await disk.names("Trip/notes")).length, 250);
  for (const [path, bytes] of Object.entries({ ...odd, "Trip/film.bin": LARGE, "Trip/notes/249.txt": "note 249" })) {
    assert.ok((await disk.read(path)).equals(Buffer.from(bytes)), path);
  }
  for (const path of ["notes/7.txt", "film.bin"]) assert.equal((await disk.entry(`Trip/${path}`)).mtime_ns, 1e18);
}

async function cutOffAndResumed() {
  const [file] = localFiles({ "big.bin": LARGE });
  const page = await openFolder("resume");
  const line = await unreliable(page);
  await drop(page, [file]);
  await eventually(() => line.arrived.sort(), ["1", "2"]);
  await see(tray(page), "trying again");
  await button(page, "Pause all").click();
  await see(tray(page), "Paused · 10 MiB of 11 MiB");
  await inspect(page, "upload-paused");

  await page.reload();
  await see(tray(page), "1 upload was interrupted");
  line.cut = false;
  await pickFiles(page, () => button(page, "Choose file").click(), localFiles({ "big.bin": randomBytes(LARGE.length) }));
  await see(page, "not the same file");
  await pickFiles(page, () => button(page, "Choose file").click(), file);
  await see(tray(page), "1 upload finished");
  assert.deepEqual(line.arrived, ["1", "2", "3"]);
  assert.ok((await home.read("resume/big.bin")).equals(LARGE));
  await page.reload();
  await entry(page, "big.bin").waitFor();
  assert.equal(await tray(page).count(), 0);
}

async function visitorResumes() {
  await home.put({ "drop/": "" });
  const files = localFiles({ "film.bin": LARGE });
  const page = await open(null, (await home.call("POST", "links", { path: "drop", access: "upload", max_files: 1 })).url);
  const line = await unreliable(page);
  await drop(page, files);
  await eventually(() => line.arrived.sort(), ["1", "2"]);
  await page.reload();
  line.cut = false;
  await drop(page, files);
  await see(tray(page), "1 upload finished");
  assert.deepEqual(line.arrived, ["1", "2", "3"]);
  assert.ok((await home.read("drop/film.bin")).equals(LARGE));
}

async function pausedAndCancelled() {
  const page = await openFolder("pause");
  const line = await unreliable(page);
  await pickFiles(page, () => choose(page, "Upload", "Upload files"), localFiles({ "kept.bin": LARGE, "dropped.bin": LARGE }));
  await eventually(() => line.arrived.length, 4);
  await button(page, "Pause kept.bin").click();
  assert.equal(await openUploads(home.name), 2);
  await button(page, "Cancel dropped.bin").click();
  await eventually(() => openUploads(home.name), 1);
  line.cut = false;
  await button(page, "Resume kept.bin").click();
  await see(tray(page), "1 upload finished");
  assert.equal(line.arrived.length, 5);
  assert.deepEqual(await home.names("pause"), ["kept.bin"]);
}

async function offline() {
  const page = await openFolder("offline");
  await see(page, "This folder is empty");
  await page.clock.install();
  await page.context().setOffline(true);
  await drop(page, localFiles({ "a.txt": "a" }));
  await eventually(async () => {
    await page.clock.fastForward(3000);
    return tray(page).getByText("The connection was lost").isVisible();
  });
  await page.context().setOffline(false);
  await see(tray(page), "1 upload finished");
  await entry(page, "a.txt").waitFor();
}

/** The browser reports no change of its network, for a member or for the visitor of an upload link. */
async function serverAway() {
  const member = await openFolder("away");
  await see(member, "This folder is empty");
  const visitor = await open(null, (await home.call("POST", "links", { path: "away", access: "upload" })).url);
  await see(visitor, "Requested by alice");
  for (const [name, page] of Object.entries({ member, visitor })) {
    await page.clock.install();
    await page.route(/\/(api|upload|info)\b/, (route) => route.abort());
    await drop(page, localFiles({ [name]: "a" }));
    const showsSoon = (text) => eventually(() => page.clock.fastForward(3000).then(() => tray(page).getByText(text).isVisible()));
    await showsSoon("The connection was lost");
    await page.unrouteAll();
    await showsSoon("1 upload finished");
  }
  assert.deepEqual(await home.names("away"), ["member", "visitor"]);
}

async function takenNames() {
  await home.put({ "clash/a.txt": "old", "clash/dir/b.txt": "old" });
  const files = localFiles({ "a.txt": "new", "dir/b.txt": "new", "dir/c.txt": "new" });
  const page = await open(alice, "/files?path=clash");
  const texts = (...paths) => Promise.all(paths.map((path) => home.text(`clash/${path}`)));
  const answer = async (choice) => {
    await entry(page, "dir").waitFor();
    await drop(page, files);
    await see(dialog(page), "2 names exist here already");
    await submit(page, choice);
    await see(tray(page), "3 uploads finished");
    await button(tray(page), "Close").click();
  };
  await answer("Skip existing");
  assert.deepEqual(await texts("a.txt", "dir/b.txt", "dir/c.txt"), ["old", "old", "new"]);
  await answer("Keep both");
  assert.deepEqual(await texts("a.txt", "a (2).txt", "dir (2)/b.txt"), ["old", "new", "new"]);
  await answer("Replace");
  assert.deepEqual(await texts("a.txt", "dir/b.txt"), ["new", "new"]);
}

async function ontoFolder() {
  await home.put({ "onto/inner/a.txt": "old" });
  const page = await open(alice, "/files?path=onto");
  await drop(page, localFiles({ "a.txt": "new" }), entry(page, "inner"));
  await submit(page, "Keep both");
  await see(tray(page), "1 upload finished");
  assert.deepEqual([await home.names("onto"), await home.names("onto/inner")], [["inner"], ["a (2).txt", "a.txt"]]);

  const { id } = await home.entry("onto/inner");
  await home.call("POST", "operations", { operations: [{ op: "delete", node: id, if_revision: "*", recursive: true }] });
  await entry(page, "inner").waitFor({ state: "detached" });
  await drop(page, localFiles({ "inner/b.txt": "unrelated" }));
  await eventually(() => home.names("onto/inner"), ["b.txt"]);
  assert.ok((await home.call("GET", "trash")).entries.some((one) => one.id === id));
}

async function sessionEnds() {
  const page = await openFolder("ended");
  await see(page, "This folder is empty");
  const signIn = async (who) => {
    await page.getByLabel("User name").fill(who.user ?? who.access_key);
    await page.getByLabel("Password").fill(who.password ?? who.secret_key);
    await page.getByLabel("Tenant").fill(who.tenant ?? "");
    await page.keyboard.press("Enter");
  };
  const interrupt = async (contents) => {
    const held = [];
    await page.route(/\/(presign|operations)$/, (route) => held.push(route));
    await drop(page, localFiles(contents));
    await eventually(() => held.length > 0);
    await button(page, "Sign out").click();
    await see(dialog(page), "not uploaded yet");
    await submit(page, "Cancel");
    await page.context().clearCookies();
    await Promise.all(held.map((route) => route.continue()));
    await page.unrouteAll();
  };
  const contents = Object.fromEntries(["a", "b", "c", "d", "e"].map((name) => [name, randomBytes(300_000)]));
  await interrupt({ ...contents, small: "small" });
  await see(page, "Your session ended, and 6 files are not uploaded yet");
  await inspect(page, "upload-session-ended");
  await signIn(alice);
  await see(tray(page), "6 uploads finished");
  assert.deepEqual(await home.names("ended"), ["a", "b", "c", "d", "e", "small"]);

  await entry(page, "small").waitFor();
  await interrupt({ private: "private" });
  await signIn(boss);
  await see(page, "Another user signed in, so 1 upload was cancelled");
  assert.equal((await home.names("ended")).length, 6);
}

async function bucketAndRefusals() {
  await client(boss).s3("PUT", "plain");
  const bucket = diskOf(boss, "plain");
  const page = await open(boss, "/buckets/plain");
  await see(page, "This folder is empty");
  await bucket.write("unseen.txt", "theirs");
  await drop(page, localFiles({ "unseen.txt": "mine", "site/index.html": "<p>", "site/empty/": "" }));
  await see(tray(page), "exists already");
  await eventually(() => shownNames(page), ["site", "unseen.txt"]);
  assert.equal(await bucket.text("unseen.txt"), "theirs");
  await button(tray(page), "Replace").click();
  await eventually(() => bucket.text("unseen.txt"), "mine");
  assert.equal((await client(boss).s3("HEAD", "plain/site/index.html")).headers.get("content-type"), "text/html");
  assert.equal(await bucket.text("site/empty/"), "");

  const env = { GABION_ROOT_ACCESS_KEY: root.access_key, GABION_ROOT_SECRET_KEY: root.secret_key };
  execFileSync(
    given.gabion,
    ["admin", "--endpoint", given.console, "quota", "set", "--tenant", "acme", "--bucket", "plain", "--bytes", "1MiB"],
    { env },
  );
  await drop(page, localFiles({ "too much.bin": LARGE }));
  await see(tray(page), "does not fit in what is left of the quota");
  await inspect(page, "upload-refused");
}

await run(
  firstMinute,
  cutOffAndResumed,
  visitorResumes,
  pausedAndCancelled,
  offline,
  serverAway,
  takenNames,
  ontoFolder,
  sessionEnds,
  bucketAndRefusals,
);
