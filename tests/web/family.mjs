import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { act, button, choose, dialog, downloaded, entry, pickFiles, see, submit, widthOf } from "./files_support.mjs";
import { eventually, given, inspect, open, run } from "./harness.mjs";

const PASSWORD = "correct horse battery 7";
const FOLDER = "Holiday 假期";
const origins = new Set();

/** A person's own computer. */
async function arrive(url, options) {
  assert.ok(url.startsWith(given.url), url);
  const page = await open(null, url, options);
  page.on("request", (request) => request.url().startsWith("http") && origins.add(new URL(request.url()).origin));
  return page;
}

async function acceptInvitation(name) {
  const page = await arrive(given.invitations[name]);
  await page.getByLabel("New password", { exact: true }).fill(PASSWORD);
  await page.getByLabel("New password again").fill(PASSWORD);
  await button(page, "Set password and sign in").click();
  await button(page, "Upload").first().waitFor();
  return page;
}

async function create(page, what, name) {
  await button(page, what).click();
  await dialog(page).getByLabel("Name").fill(name);
  await submit(page, "Create");
}

async function editNote(page, before, after) {
  const area = page.getByLabel("Your text", { exact: true });
  await eventually(() => area.inputValue(), before);
  await area.fill(after);
  await button(page, "Save").click();
  await see(page, /^Saved ·/);
  await button(page.getByRole("main"), "Close").click();
}

async function seeThumbnails(page) {
  await entry(page, "beach.jpg").waitFor();
  await button(page, "Show as a grid").click();
  for (const name of ["beach.jpg", "海边.jpg"])
    await eventually(async () => (await widthOf(entry(page, name).locator("img"))) > 0);
}

async function fillAndShare(mia) {
  await create(mia, "New folder", FOLDER);
  await act(mia, FOLDER, "Share");
  await dialog(mia).getByLabel("Name").fill("leo");
  await button(mia, "Add member").click();
  await mia.getByLabel("Role of leo").waitFor();
  await button(dialog(mia).locator("header"), "Close").click();
  await create(mia, "New folder", "Presents");
  await act(mia, FOLDER, "Open");
  await mia.getByRole("heading", { name: FOLDER }).waitFor();
  await create(mia, "New text file", "packing");
  await editNote(mia, "", "* tent\n");
  await pickFiles(mia, () => choose(mia, "Upload", "Upload new photos and videos"), given.photos);
  await seeThumbnails(mia);
}

async function joinIn(leo) {
  await leo.getByRole("link", { name: "Shared with me" }).click();
  await leo.getByRole("link", { name: FOLDER }).click();
  await seeThumbnails(leo);
  assert.equal(await leo.getByText("Presents").count(), 0);
  await inspect(leo, "family-member");
  const { bytes } = await downloaded(leo, () => act(leo, "海边.jpg", "Download"));
  assert.deepEqual(bytes, readFileSync(given.photos[1]));
  await act(leo, "packing.md", "Open");
  await dialog(leo).getByRole("link", { name: "Edit" }).click();
  await editNote(leo, "* tent\n", "* tent\n* kite 风筝\n");
}

async function showGrandma(mia) {
  await choose(mia, "Actions for this folder", "Share");
  await button(mia, "New public link").click();
  await button(mia, "Create link").click();
  await button(mia, "Copy link and code").waitFor();
  const [url, code] = await dialog(mia).locator("code").allTextContents();
  const grandma = await arrive(url, { phone: true });
  await grandma.getByLabel("Access code").fill(code);
  await button(grandma, "Open").click();
  await act(grandma, "beach.jpg", "Open");
  await eventually(() => widthOf(dialog(grandma).getByRole("img", { name: "beach.jpg" })), 640);
  await inspect(grandma, "family-visitor");
  await submit(grandma, "Close");
  await act(grandma, "packing.md", "Open");
  await see(dialog(grandma), "kite 风筝");
}

async function returnOnAnotherComputer() {
  const mia = await arrive(given.url);
  await mia.getByLabel("User name").fill("mia");
  await mia.getByLabel("Password").fill(PASSWORD);
  await button(mia, "Sign in").click();
  await act(mia, FOLDER, "Open");
  await act(mia, "packing.md", "Open");
  await see(dialog(mia), "kite 风筝");
}

async function family() {
  const mia = await acceptInvitation("mia");
  await fillAndShare(mia);
  await joinIn(await acceptInvitation("leo"));
  await showGrandma(mia);
  await returnOnAnotherComputer();
  assert.deepEqual([...origins], [given.url]);
}

await run(family);
