import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import {
  act,
  button,
  dialog,
  diskOf,
  downloaded,
  drop,
  entry,
  localFiles,
  pickFiles,
  picture,
  see,
  shownNames,
  submit,
  unzipped,
  widthOf,
} from "./files_support.mjs";
import { client, eventually, given, go, HOSTILE_NAMES, inspect, open, run } from "./harness.mjs";

const PASSWORD = "correct horse battery 7";
const COMPANY = HOSTILE_NAMES[0];
const LOGO = `<svg xmlns="http://www.w3.org/2000/svg" width="40" height="40" onload="alert(1)">
  <script>alert(2)</script><circle cx="20" cy="20" r="18" fill="tomato"/></svg>`;
const CHINESE_PHONE = { language: "zh-CN", dark: true, phone: true };
const ann = { tenant: "", user: "ann", password: PASSWORD };
const team = diskOf(given.root, "team");
const invitations = {};

const visit = (page, name) => page.getByRole("link", { name, exact: true }).click();
const step = (page, name) => page.getByRole("listitem").filter({ has: page.getByRole("heading", { name }) });
const openAsAnn = (route, options) => open(ann, route, { base: given.url, ...options });

async function fill(scope, fields) {
  for (const [label, value] of Object.entries(fields)) await scope.getByLabel(label, { exact: true }).fill(value);
}

async function seeBrand(page) {
  await see(page.locator(".logo:visible"), COMPANY);
  await eventually(() => widthOf(page.locator(".logo img:visible")), 96);
}

async function firstSteps() {
  const page = await open(null);
  await see(page, "To sign in as root");
  assert.equal(await page.locator("input:not([type=checkbox])").count(), 2);
  await fill(page, { "User name": given.root.access_key, Password: given.root.secret_key });
  await button(page, "Sign in").click();
  await eventually(() => page.getByText("To do").count(), 7);
  assert.ok((await page.locator("nav a:visible").count()) <= 12);
  await inspect(page, "setup");

  await button(page, "Show the settings").click();
  await fill(page, { "Address that people open": "files.example.com" });
  await see(page, 'url = "https://files.example.com"');
  await inspect(page, "setup-address");
  await submit(page, "Close");
  for (const [action, Name, shown] of [
    ["Create my account", "ann", "Ann Lee"],
    ["Invite a colleague", "wei", "张伟"],
  ]) {
    await button(page, action).click();
    await fill(page, { Name, "Display name": shown });
    await button(page, "Create").click();
    invitations[Name] = await dialog(page).locator("code").innerText();
    await submit(page, "Done");
  }
  await button(page, "Set name and logo").click();
  await fill(page, { "Name of the organization": COMPANY });
  await pickFiles(page, () => button(page, "Choose a logo").click(), localFiles({ "logo.svg": LOGO }));
  await page.getByAltText("Logo").waitFor();
  await inspect(page, "setup-brand");
  await submit(page, "Save");
  for (const name of ["Your own account", "Colleagues", "Name and logo"]) await see(step(page, name), "Done");
  await button(page, "Show the protection").click();
  await see(dialog(page), "a stolen drive reveals names and keys");
  await inspect(page, "setup-theft");
  await submit(page, "Close");
  await button(page, "Add a backup").click();
  await fill(dialog(page), { Name: "main", Directory: given.backup, Passphrase: PASSWORD, "Repeat the passphrase": PASSWORD });
  await page.getByLabel("How far you can go back").selectOption("30 days");
  await inspect(page, "setup-backup");
  await button(page, "Add").click();
  await page.waitForURL(/backups\/main/);
  await see(page, "Up to date");
  await go(page, "/setup");
  await see(step(page, "Backup"), "Done");
  await button(page, "Skip for now").click();
  await see(page, "Drag a folder here");
  const phone = await open(given.root, "/", CHINESE_PHONE);
  await see(phone, "你自己的账户");
  await inspect(phone, "setup-zh");
  await go(phone, "/tenant/organization");
  await see(phone, "单位名称");
  await inspect(phone, "organization-zh");
  await button(phone, "主菜单").click();
  await inspect(phone, "administration-zh");
}

async function signingIn() {
  const page = await open(null, invitations.ann);
  await seeBrand(page);
  await see(page, "At least 8 characters");
  await fill(page, { "New password": PASSWORD, "New password again": PASSWORD });
  await button(page, "Set password and sign in").click();
  await button(page, "Sign out").click();
  await fill(page, { "User name": "ann", Password: PASSWORD });
  assert.equal(await page.getByText("root").count(), 0);
  await page.getByLabel("Stay signed in").check();
  await inspect(page, "sign-in");
  await button(page, "Sign in").click();
  await button(page, "Upload").waitFor();
  const [{ expires }] = await page.context().cookies();
  assert.equal(Math.round((expires - Date.now() / 1000) / 86400), 30);
  await inspect(await open(null, given.url, CHINESE_PHONE), "sign-in-zh");
}

async function customerSends() {
  const page = await openAsAnn("/disks");
  await button(page, "New disk").click();
  await fill(dialog(page), { Name: "Team" });
  await submit(page, "Create");
  await button(page, "New folder").click();
  await fill(dialog(page), { Name: "Inbox" });
  await submit(page, "Create");
  await act(page, "Inbox", "Share");
  await button(page, "New public link").click();
  await page.getByLabel("People with the link can").selectOption("Upload only");
  await page.getByLabel("Ask who is sending").check();
  await button(page, "Create link").click();
  await button(page, "Copy link and code").waitFor();
  const [url, code] = await dialog(page).locator("code").allTextContents();
  await submit(page, "Done");

  const customer = await open(null, url);
  await seeBrand(customer);
  await fill(customer, { "Access code": code });
  await button(customer, "Open").click();
  await fill(customer, { "Your name": "Acme Ltd" });
  await inspect(customer, "customer-name");
  await button(customer, "Continue").click();
  const film = randomBytes(6 << 20);
  const receipts = localFiles({ "Receipts/Jan/scan.txt": "1", "Receipts/Feb/scan.txt": "2", "Receipts/film.bin": film });
  await customer.route(/Feb/, (route) => route.fulfill({ status: 400 }), { times: 1 });
  await drop(customer, receipts);
  await see(customer, "1 upload failed");
  await customer.reload();
  await button(customer, "Continue").click();
  await drop(customer, receipts);
  await see(customer, "3 uploads finished");
  await see(customer, "2 were there already");
  await inspect(customer, "customer-sent");

  await act(page, "Inbox", "Open");
  await page.locator(".entry", { hasText: "Acme Ltd" }).getByRole("checkbox").check();
  await page.keyboard.press("Delete");
  await see(page, "This folder is empty");
  await drop(customer, receipts); // what the recipient has deleted is sent again
  await see(page.locator(".entry", { hasText: "Acme Ltd" }), "New");
  await see(customer, "3 uploads finished");
  await go(page, "/search?q=acme film");
  assert.ok((await downloaded(page, () => act(page, "film.bin", "Download"))).bytes.equals(film));
  await go(page, "/search?q=acme feb scan");
  assert.equal(String((await downloaded(page, () => act(page, "scan.txt", "Download"))).bytes), "2");
  await visit(page, "Links");
  await see(page.getByRole("row", { name: "Inbox" }), "Team");
  await inspect(page, "links-of-all-disks");

  const phone = await open(null, url, CHINESE_PHONE);
  for (const fields of [{ 提取码: code }, { 你的姓名: "李娜" }]) {
    await fill(phone, fields);
    await phone.keyboard.press("Enter");
  }
  await button(phone, "选择文件夹").waitFor();
  await inspect(phone, "customer-zh");
}

async function customerReceives() {
  const names = Array.from({ length: 12 }, (_, index) => `Fair/${index}.jpg`);
  await team.put(Object.fromEntries([...names, "Fair/._0.jpg", "Fair/.DS_Store", "Fair/Thumbs.db"].map((name) => [name, ""])));
  const page = await open(null, (await team.call("POST", "links", { path: "Fair", access: "download" })).url);
  await eventually(() => page.locator(".tiles .entry").count(), 12);
  await page.getByLabel("Select all").check();
  await page.getByLabel("Select 0.jpg").click();
  await inspect(page, "customer-gallery");
  const zip = unzipped(await downloaded(page, () => button(page, "Download").click()));
  assert.deepEqual(Object.keys(zip).sort(), ["Fair/", ...names.slice(1)].sort());
  await button(page, "Show 3 system files").click();
  await entry(page, ".DS_Store").waitFor();
}

async function everydayFiles() {
  const deep = "Clients/Acme Corporation/2026 Projects/Website relaunch/Design drafts/Round two, after the meeting in March";
  const page = await openAsAnn("/files");
  const kinds = ["a.txt", "b.txt", "Budget.xlsx", "Letter.docx", "Offer.pdf", "Pitch.pptx", "Site.zip", "index.html"];
  await team.put({
    ...Object.fromEntries(kinds.map((name) => [`${deep}/${name}`, "x"])),
    [`${deep}/Photo.png`]: await picture(page, 90, 90),
  });
  await team.call("PUT", "members", { user: "wei", role: "editor" });
  await go(page, `/disks/team?path=${deep}`);
  await eventually(() => widthOf(entry(page, "Photo.png").locator("img")), 90);
  await inspect(page, "file-types");
  await act(page, "a.txt", "Open");
  await button(dialog(page), "Share").click();
  await see(page, "Who has access");
  await page.keyboard.press("Escape");
  await button(dialog(page), "Delete").click();
  await page.getByRole("dialog", { name: "b.txt" }).waitFor();
  await inspect(page, "viewer-after-delete");
  await page.keyboard.press("Escape");
  await visit(page, "Trash");
  await see(entry(page, "a.txt"), "Deleted by Ann Lee");
  await inspect(page, "trash-of-all-disks");

  const phone = await openAsAnn(`/disks/team?path=${deep}`, CHINESE_PHONE);
  assert.ok((await entry(phone, "b.txt").boundingBox()).y < 320);
  await inspect(phone, "deep-folder-zh");
  await entry(phone, "b.txt").tap();
  await button(dialog(phone), "删除").waitFor();
  await inspect(phone, "viewer-zh");
  await go(phone, "/trash");
  await see(phone, "由 Ann Lee 删除");
  await inspect(phone, "trash-zh");
  await go(phone, "/connect?system=iOS");
  await see(phone, "iPad");
  await inspect(phone, "connect-zh");

  await act(page, "a.txt", "Restore");
  await eventually(async () => (await shownNames(page)).includes("a.txt"), false);
  assert.equal(await team.text(`${deep}/a.txt`), "x");
}

/** The page is told of sizes that the browser could not hold, and so asks the server for the zip. */
async function largeSelection() {
  await team.put({ "Films/a": "1", "Films/b": "2", "Films/c": "3" });
  const page = await openAsAnn("/disks");
  await page.route(/\/children\?/, async (route) => {
    const json = await team.call("GET", "children?path=Films");
    for (const one of json.entries) one.size = 2 ** 30;
    await route.fulfill({ json });
  });
  await go(page, "/disks/team?path=Films");
  for (const name of ["a", "c"]) await entry(page, name).getByRole("checkbox").click();
  const zip = await downloaded(page, () => button(page, "Download as a zip").click());
  assert.deepEqual(unzipped(zip), { "Films/": "", "Films/a": "1", "Films/c": "3" });
}

async function connectingAMac() {
  const page = await openAsAnn("/connect");
  await see(page, "GNOME Files");
  await visit(page, "Mac");
  await button(page, "Create an app password").click();
  await see(page, "shown only once");
  await inspect(page, "connect");
  const [address, user, password] = await page.locator(".facts code").allTextContents();
  const headers = { Authorization: `Basic ${btoa(`${user}:${password}`)}`, Depth: "1", "User-Agent": "WebDAVFS/3.0.0" };
  assert.match(await (await page.request.fetch(address, { method: "PROPFIND", headers })).text(), /_dav\/team\//);
}

async function bucketWithKey() {
  const page = await openAsAnn("/tenant/buckets");
  await button(page, "New bucket").click();
  await fill(dialog(page), { Name: "nightly" });
  await page.getByLabel("Create a key for this bucket").check();
  await button(page, "Create").click();
  const [file] = localFiles({ "data.bin": randomBytes(9 << 20) });
  const env = {
    PATH: "/usr/bin:/bin",
    HOME: given.directory,
    SSL_CERT_FILE: given.certificate,
    AWS_EC2_METADATA_DISABLED: "true",
    RESTIC_PASSWORD: PASSWORD,
  };
  const paste = async (program, then, more) => {
    await page.getByLabel("Program").selectOption(program);
    const script = `${await dialog(page).locator("code").innerText()}\n${then}`;
    return String(execFileSync("sh", ["-ec", script], { env: { ...env, ...more } }));
  };
  const copy = `aws --endpoint-url ${given.url} s3 cp ${file} s3://nightly/aws.bin`;
  await paste("AWS CLI", copy, { PATH: process.env.PATH, AWS_CA_BUNDLE: given.certificate });
  const [, access_key, secret_key] = /ID=(\S+)\s.*KEY=(\S+)/.exec(await dialog(page).locator("code").innerText());
  await assert.rejects(client({ access_key, secret_key }).s3("GET", "team"), /403/);
  assert.deepEqual((await client({ access_key, secret_key }).disk("GET", "disks")).disks, []);
  assert.match(await paste("rclone", `rclone copy ${file} nightly:nightly/rclone`), /aws\.bin/);
  assert.match(await paste("restic", `restic backup ${file} && restic check`), /no errors/);
  await inspect(page, "bucket-key");
}

await run(firstSteps, signingIn, customerSends, customerReceives, everydayFiles, largeSelection, connectingAMac, bucketWithKey);
