import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { button, dialog, downloaded, entry, see, shownNames, submit } from "./files_support.mjs";
import { client, eventually, given, go, inspect, open, run } from "./harness.mjs";

const CHINESE_PHONE = { language: "zh-CN", dark: true, phone: true };
const ann = { tenant: "", user: "ann", password: given.password };
const { s3 } = client(given.root);
const read = async (path) => (await s3("GET", path)).text();

async function mistypedAddress() {
  const page = await open(given.root, "/tenant/users/dora?tab=credentials");
  await see(page, "dora@frim.test");
  await inspect(page, "user-address");
  await button(page, "Invitation link").click();
  const field = dialog(page).getByLabel("Email address");
  assert.equal(await field.inputValue(), "dora@frim.test");
  await inspect(page, "user-invitation");
  await field.fill("");
  await button(page, "Create link").click();
  await dialog(page).locator("code").waitFor();
  await submit(page, "Done");

  await button(page, "Change address").click();
  await eventually(() => field.inputValue(), "");
  await field.fill("dora@firm.test");
  await submit(page, "Save");
  await see(page, "dora@firm.test");
  await button(page, "Invitation link").click();
  await button(page, "Send invitation").click();
  await see(page, "It is being emailed to dora@firm.test");
  const phone = await open(given.root, "/tenant/users/dora?tab=credentials", CHINESE_PHONE);
  await button(phone, "邀请链接").click();
  await see(phone, "发送邀请");
  await inspect(phone, "user-invitation-zh");
}

async function restoredFolder() {
  const page = await open(given.root, "/backups/main");
  await button(page.getByRole("row", { name: /home-ann/ }), "Restore").click();
  await button(page, "Offers/").click();
  await button(page, "2026/").click();
  await button(page, "Miller.txt").waitFor();
  await button(page, "Parent folder").click();
  await button(page, "Prices.txt").waitFor();
  const reader = page.getByLabel("Who can open the copy");
  await reader.locator("option", { hasText: /^ann$/ }).waitFor({ state: "attached" });
  assert.equal(await reader.inputValue(), "", "nobody is preselected");
  await reader.selectOption("ann");
  const copy = await page.getByLabel("Name of the copy").inputValue();
  await inspect(page, "restore-browse");
  await button(dialog(page), "Restore").click();
  await page.getByText("Done", { exact: true }).waitFor();

  const own = await open(ann, "/files");
  await own.getByRole("link", { name: "Shared disks" }).click();
  await own.getByRole("link", { name: copy }).click();
  await eventually(() => shownNames(own), ["Offers"]);
  await entry(own, "Offers").getByText("Offers", { exact: true }).click();
  await entry(own, "Prices.txt").waitFor();

  await go(page, `/tenant/buckets/${copy}`);
  await button(page, "Delete bucket").click();
  await button(dialog(page), "Delete").click();
  await see(page, "can erase it with “Destroy disk”");
  await button(dialog(page), "Cancel").click();
  await button(page, "Destroy disk").click();
  await dialog(page).getByRole("textbox").fill(copy);
  await inspect(page, "destroy-disk");
  await submit(page, "Destroy disk");
  await eventually(async () => (await read("")).includes(copy), false);
  assert.equal(await read("home-ann/Offers/Prices.txt"), "prices");

  const phone = await open(given.root, "/backups/main", CHINESE_PHONE);
  await button(phone.getByRole("row", { name: /home-ann/ }), "恢复").click();
  await button(phone, "Notes.txt").click();
  await inspect(phone, "restore-browse-zh");
}

async function backupWhileChoosing() {
  const page = await open(given.root, "/backups/main");
  await button(page.getByRole("row", { name: /home-ann/ }), "Restore").click();
  await button(page, "Notes.txt").click();
  await s3("PUT", "home-ann/Notes.txt", "ruined");
  const other = await open(given.root, "/backups/main");
  await button(other, "Back up now").click();
  await see(other, "All changes before your request are backed up.");
  await button(dialog(page), "Restore").click();
  await page.getByText("Done", { exact: true }).waitFor();
  assert.equal(await read("home-ann/Notes.txt"), "notes");
}

async function installer() {
  const page = await open(null, given.s3);
  await page.getByLabel("User name or email address").fill("ann@firm.test");
  await page.getByLabel("Password").fill(given.password);
  await button(page, "Sign in").click();
  await button(page, "Upload").waitFor();
  await go(page, "/connect?system=Linux");
  await see(page, "Ask the administrator");
  await go(page, "/connect?system=Windows");
  const name = basename(given.installer);
  const file = await downloaded(page, () => button(page, `Download ${name}`).click());
  assert.ok(file.bytes.equals(readFileSync(given.installer)));
  await inspect(page, "connect-installer");
  await inspect(await open(ann, "/connect?system=Windows", CHINESE_PHONE), "connect-installer-zh");
}

async function letsEncrypt() {
  const page = await open(given.root, "/setup");
  await button(page, "Show the settings").click();
  await page.getByLabel("Address that people open").fill("192.0.2.7");
  await see(page, "needs a public domain name");
  await page.getByLabel("Address that people open").fill("files.example.com");
  await see(page, "[acme]");
  const settings = (text) => text.match(/^(?!contact)[\w[][^#\n]*/gm).map((line) => line.trim());
  const manual = readFileSync(new URL("../../docs/operate/tls.md", import.meta.url), "utf8");
  const recipe = manual.match(/Certificates from ACME.*?```toml(.*?)```/s)[1].replace(/^ +/gm, "");
  assert.deepEqual(settings((await dialog(page).locator("code").allTextContents()).join("\n")), settings(recipe));
  await inspect(page, "setup-acme");
  const phone = await open(given.root, "/setup", CHINESE_PHONE);
  await button(phone, "查看设置").click();
  await phone.getByLabel("用户访问的地址").fill("files.example.com");
  await inspect(phone, "setup-acme-zh");
}

await run(mistypedAddress, restoredFolder, backupWhileChoosing, installer, letsEncrypt);
