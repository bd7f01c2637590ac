import assert from "node:assert/strict";
import {
  act,
  button,
  choose,
  dialog,
  diskOf,
  downloaded,
  drop,
  entry,
  homeOf,
  localFiles,
  picture,
  see,
  shownNames,
  submit,
  unzipped,
  widthOf,
} from "./files_support.mjs";
import { client, eventually, given, go, HOSTILE_NAMES, inspect, LAN_HOST, open, run } from "./harness.mjs";

const { alice, bob } = given;
const home = await homeOf(alice);
const linkTo = async (path, options) => (await home.call("POST", "links", { path, ...options })).url;

async function linkWithCode() {
  const [hostile] = HOSTILE_NAMES;
  await home.put({ "Holiday/day 1/notes.txt": "sunny", [`Holiday/${hostile}`]: "odd", "secret.txt": "" });
  const owner = await open(alice);
  await act(owner, "Holiday", "Share");
  await button(owner, "New public link").click();
  await dialog(owner).getByLabel("Valid for").selectOption("1 day");
  await dialog(owner).getByLabel("Download limit").fill("2");
  await inspect(owner, "share-dialog");
  await button(owner, "Create link").click();
  await button(owner, "Copy link and code").waitFor();
  await see(owner, "only on this computer. The operator can set web.url");
  await inspect(owner, "share-created");
  assert.equal(await owner.getByText("may not work").count(), 0);
  const [url, code] = await dialog(owner).locator("code").allTextContents();
  await submit(owner, "Done");
  const [link] = (await home.call("GET", "links")).links;
  assert.equal(Math.round((Date.parse(link.expires) - Date.parse(link.created)) / 3600_000), 24);

  const page = await open(null, url);
  await page.getByLabel("Access code").fill("not the code");
  await button(page, "Open").click();
  await see(page, "not the right code");
  assert.ok(!(await page.content()).includes("Holiday"));
  await inspect(page, "link-code");
  await page.getByLabel("Access code").fill(` ${code.toUpperCase()} `);
  await page.keyboard.press("Enter");
  await eventually(() => shownNames(page), ["day 1", hostile]);
  await see(page, "2 downloads left");
  await inspect(page, "link-folder");
  assert.equal(String((await downloaded(page, () => act(page, hostile, "Download"))).bytes), "odd");
  await entry(page, "day 1").getByText("day 1").click();
  await act(page, "notes.txt", "Open");
  await see(dialog(page), "A preview counts as a download");
  await inspect(page, "link-preview-counts");
  await page.reload(); // does not ask for the code again
  await submit(page, "Close");
  await see(page, "1 download left");
  assert.ok(Object.values(unzipped(await downloaded(page, () => button(page, "Download as a zip").click()))).includes("sunny"));
  await act(page, "notes.txt", "Download");
  await see(page, "The download did not start");
  await act(page, "notes.txt", "Open");
  await button(page, "Show a preview").click();
  await see(dialog(page), "reached its limit of downloads");

  await owner.getByRole("link", { name: "Links" }).click();
  await see(owner, "2 of 2 downloads");
  await inspect(owner, "share-links");
  await button(owner, "Revoke").click();
  await submit(owner, "Revoke");
  await see(owner, "Nothing is shared");
  await page.reload();
  await see(page, "This link does not work");
  await inspect(page, "link-dead");
}

async function linksToFiles() {
  const page = await open(null, "/", { language: "zh-CN", phone: true });
  await home.put({
    "one/photo.png": await picture(page, 640, 480),
    "one/page.html": "<script>alert(1)</script>",
    "one/a.md": "# 标题",
  });
  await page.goto(await linkTo("one/photo.png", { access: "view" }));
  await eventually(() => widthOf(page.locator("img")), 640);
  assert.equal(await button(page, "下载").count(), 0);
  await inspect(page, "link-file-phone-zh");

  await page.goto(await linkTo("one/page.html", { access: "download" }));
  await see(page, "无法预览");
  assert.equal((await downloaded(page, () => button(page, "下载").first().click())).name, "page.html");

  // Opening the page must not use up the only download.
  await page.goto(await linkTo("one/a.md", { access: "download", max_downloads: 1 }));
  await button(page, "预览").waitFor();
  await page.reload();
  await see(page, "还可下载 1 次");
  await button(page, "预览").click();
  await page.getByRole("heading", { name: "标题" }).waitFor();
}

async function uploadLink() {
  await home.put({ "Inbox/theirs.txt": "private" });
  // Both pages are as in a LAN, where they are not a secure context.
  const inLan = (url) => url.replace("127.0.0.1", LAN_HOST);
  const owner = await open(null, inLan(`${given.console}/console/#/files?path=Inbox`));
  const signIn = async ({ tenant, user, password }) => {
    const body = JSON.stringify({ tenant, user, password, code: "" });
    const reply = await fetch("/console/api/session", { method: "POST", headers: { "X-Gabion-Console": "none" }, body });
    localStorage.setItem("gabion.session-key", (await reply.json()).key);
  };
  await owner.evaluate(signIn, alice);
  await owner.reload();
  await drop(owner, localFiles({ "brief.bin": Buffer.alloc(300_000) }));
  await entry(owner, "brief.bin").waitFor();
  await choose(owner, "Actions for this folder", "Share");
  await button(owner, "New public link").click();
  await dialog(owner).getByLabel("People with the link can").selectOption("Upload only");
  await dialog(owner).getByLabel("Ask for an access code").uncheck();
  await dialog(owner).getByLabel("Size limit").fill("lots");
  await button(owner, "Create link").click();
  await see(dialog(owner), "is not a size");
  await dialog(owner).getByLabel("Size limit").fill("50");
  await button(owner, "Create link").click();
  await see(dialog(owner), "needs a unit");
  await dialog(owner).getByLabel("Size limit").fill(" 1.5kB ");
  await button(owner, "Create link").click();
  await button(owner, "Copy link").click();
  await submit(owner, "Done");
  await owner.getByRole("searchbox").press("Control+v");
  const page = await open(null, inLan(await owner.getByRole("searchbox").inputValue()));
  await see(page, "Send files to Inbox");
  assert.equal(await page.evaluate(() => isSecureContext), false);
  await drop(page, localFiles({ "theirs.txt": "mine", "huge.txt": "x".repeat(1501) }));
  await see(page, "no room for the file");
  await see(page, "999 more files");
  await inspect(page, "link-upload");
  assert.ok(!(await page.content()).includes("private"));
  assert.deepEqual([await home.text("Inbox/theirs.txt"), (await home.names("Inbox")).length], ["private", 3]);
}

async function members() {
  const owner = await open(alice, "/disks");
  await see(owner, "No disk is shared with you");
  await button(owner, "New disk").click();
  await dialog(owner).getByLabel("Name").fill(" Team ");
  await submit(owner, "Create");
  await owner.getByRole("heading", { name: "team" }).waitFor();
  const team = diskOf(alice, "team");
  await team.put({ "plan.txt": "plan" });
  await choose(owner, "Actions for this folder", "Members");
  await dialog(owner).getByLabel("Name").fill("nobody");
  await button(owner, "Add member").click();
  await dialog(owner).getByRole("alert").waitFor();
  await dialog(owner).getByLabel("Name").fill(" bob ");
  await dialog(owner).getByLabel("Role", { exact: true }).selectOption("Reader");
  await button(owner, "Add member").click();
  await owner.getByLabel("Role of bob").waitFor();
  await inspect(owner, "share-members");
  await button(dialog(owner).locator("header"), "Close").click();
  await choose(owner, "Actions for this folder", "Versions and trash settings");
  await dialog(owner).getByLabel("Days to keep").fill("90");
  await dialog(owner).getByLabel("every version").fill("");
  await button(owner, "Save").click();
  await eventually(() => team.call("GET", "settings"), { history_days: 90, min_history_days: null });
  await inspect(owner, "retention");
  await button(dialog(owner).locator("header"), "Close").click();
  await choose(owner, "Actions for this folder", "Members");

  const page = await open(bob, "/disks");
  const offered = async () => {
    await button(page, "Actions for plan.txt").click();
    const items = await page.getByRole("menuitem").allTextContents();
    await page.keyboard.press("Escape");
    return items;
  };
  await page.getByRole("link", { name: "team" }).waitFor();
  await inspect(page, "share-disks");
  await page.getByRole("link", { name: "team" }).click();
  assert.deepEqual(await offered(), ["Open", "Download", "Share", "Add to favorites", "Copy", "Versions"]);
  assert.equal(await button(page, "Upload").count(), 0);

  await owner.getByLabel("Role of bob").selectOption("Editor");
  await eventually(async () => (await team.call("GET", "members")).members.find(({ name }) => name === "bob").role, "editor");
  await page.reload();
  await act(page, "plan.txt", "Move");
  await dialog(page).getByLabel("Disk").selectOption("My files");
  await submit(page, "Move here");
  assert.deepEqual([await (await homeOf(bob)).text("plan.txt"), await team.names("")], ["plan", []]);

  await button(owner, "Remove bob").click();
  await button(owner, "Remove").click();
  await owner.getByLabel("Role of bob").waitFor({ state: "detached" });
  await page.reload();
  await see(page, "It is not shared with you");
  await page.getByRole("link", { name: "Shared disks" }).click();
  await see(page, "No disk is shared with you");
  assert.equal(await button(page, "New disk").count(), 0);
}

async function sharedFolder() {
  await home.put({ "Work/Trip 旅行/route.txt": "route", "Work/Trip 旅行/Old/map.txt": "map", "Work/salary.txt": "salary" });
  const page = await open(bob, "/shared");
  await see(page, "Nothing is shared with you");
  const owner = await open(alice, "/files?path=Work/");
  await act(owner, "Trip 旅行", "Share");
  await dialog(owner).getByLabel("Name").fill("bo");
  await dialog(owner).getByRole("button", { name: "User bob" }).waitFor();
  await dialog(owner).getByLabel("Name").fill("Bob");
  await button(owner, "Add member").click();
  await owner.getByLabel("Role of bob").waitFor();
  await inspect(owner, "share-people");

  await page.reload();
  await see(page, "From alice · Editor");
  await inspect(page, "share-with-me");
  const phone = await open(alice, "/files?path=Work/Trip 旅行/", { language: "zh-CN", phone: true });
  await choose(phone, "此文件夹的操作", "分享");
  await see(dialog(phone), "bob");
  await inspect(phone, "share-people-phone");
  await inspect(await open(bob, "/shared", { language: "zh-CN", phone: true }), "share-with-me-phone");
  await page.getByRole("link", { name: "Trip 旅行" }).click();
  await act(page, "route.txt", "Delete");
  await eventually(async () => (await home.names("Work/Trip 旅行")).length, 1);
  await button(page, "Actions for route.txt").waitFor({ state: "detached" });
  const { id } = await home.call("GET", `node?path=${encodeURIComponent("Work/Trip 旅行/Old")}`);
  await home.call("POST", "operations", { operations: [{ op: "move", node: id, if_revision: "*", path: "Work/Old" }] });
  await button(page, "Actions for Old").waitFor({ state: "detached" });

  await owner.keyboard.press("Escape");
  await choose(owner, "Actions for this folder", "Members");
  await see(dialog(owner), "Work/Trip 旅行/");
  await inspect(owner, "share-all-members");
  await button(owner, "Remove bob").click();
  await button(owner, "Remove").click();
  await owner.getByLabel("Role of bob").waitFor({ state: "detached" });
  await page.getByRole("link", { name: "Shared with me" }).first().click();
  await see(page, "Nothing is shared with you");
}

async function displayName() {
  const page = await open(alice, "/disks");
  await button(page, "New disk").click();
  await dialog(page).getByLabel("Name").fill("家庭相册");
  await submit(page, "Create");
  await page.getByRole("heading", { name: "家庭相册" }).waitFor();
  await choose(page, "Actions for this folder", "Rename disk");
  await dialog(page).getByLabel("Name").fill("Größe <b>");
  await submit(page, "Rename");
  await page.getByRole("heading", { name: "Größe <b>" }).waitFor();
  await page.reload();
  await page.getByRole("heading", { name: "Größe <b>" }).waitFor();
}

/** Over plain HTTP in a LAN, where browsers send no Sec-Fetch headers. */
async function pageInBucket() {
  const page = await open(null, "/");
  await home.put({ "Private/photo.png": await picture(page, 64, 48) });
  const url = (await linkTo("Private/photo.png", { access: "download", code: "open sesame" })).replace("127.0.0.1", LAN_HOST);
  await page.goto(url);
  await page.getByLabel("Access code").fill("open sesame");
  await page.keyboard.press("Enter");
  await eventually(() => widthOf(page.locator("img")), 64);
  await inspect(page, "link-file-with-code");

  const { s3 } = client(given.root);
  const everybody = { Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::site/*" };
  await s3("PUT", "site");
  await s3("PUT", "site?policy", JSON.stringify({ Statement: [everybody] }));
  await s3("PUT", "site/page.html", "<h1>Another page</h1>", { "content-type": "text/html" });
  await page.goto(new URL("/site/page.html", url).href);
  const read = async (content) => {
    const image = Object.assign(new Image(), { src: `${content}?inline=true` });
    const shown = await image.decode().then(
      () => true,
      () => false,
    );
    return [(await fetch(content, { referrerPolicy: "no-referrer" })).status, shown];
  };
  assert.deepEqual(await page.evaluate(read, `${url}/content`), [403, false]);
  const stored = () => [history.state, sessionStorage.length, Object.keys(localStorage).filter((key) => /session/.test(key))];
  assert.deepEqual(await page.evaluate(stored), [null, 0, []]);
}

async function linkRules() {
  await client(alice).disk("POST", "disks", { name: "ruled" });
  const ruled = diskOf(alice, "ruled");
  await ruled.put({ "Plans/q1.txt": "q1", "old.txt": "old" });
  await ruled.call("PUT", "members", { user: "bob", role: "reader" });
  await ruled.call("POST", "links", { path: "old.txt", access: "download", expires: null });
  const page = await open(bob, "/disks/ruled");
  await act(page, "Plans", "Share");
  await button(page, "New public link").click();
  await see(dialog(page), "Only editors and managers may make links");
  assert.equal(await button(page, "Create link").count(), 0);
  await inspect(page, "share-refused");
  await page.keyboard.press("Escape");

  await ruled.call("PUT", "members", { user: "bob", role: "editor" });
  await page.reload();
  await act(page, "Plans", "Share");
  await button(page, "New public link").click();
  await dialog(page).getByLabel("Ask for an access code").uncheck();

  const owner = await open(alice, "/links?disk=ruled");
  await see(owner, "Works");
  await button(owner, "Link rules").click();
  await dialog(owner).getByLabel("Longest lifetime").fill("3");
  await dialog(owner).getByLabel("Require an access code").check();
  await dialog(owner).getByLabel("Allow upload links").uncheck();
  await inspect(owner, "share-rules");
  await button(owner, "Save").click();
  await see(owner, "1 link will stop working");
  await button(owner, "Change the rules").click();
  await see(owner, "The link rules of the disk forbid it");

  await button(page, "Create link").click();
  await see(dialog(page), "have just changed");
  const offered = (label) => dialog(page).getByLabel(label).locator("option").allTextContents();
  await eventually(() => offered("Valid for"), ["1 day", "3 days"]);
  assert.deepEqual(await offered("People with the link can"), ["View and download", "View"]);
  assert.ok(await dialog(page).getByLabel("Ask for an access code").isDisabled());
  await inspect(page, "share-dialog-ruled");
  await button(page, "Create link").click();
  await button(page, "Copy link and code").waitFor();
  await owner.reload();
  await see(owner, "Works");
  await inspect(owner, "share-links-states");
  const phone = await open(alice, "/links?disk=ruled", { language: "zh-CN", phone: true });
  await see(phone, "网盘的链接规则不允许此链接");
  await inspect(phone, "share-links-phone-zh");
}

async function space() {
  const page = await open(alice, "/disks");
  await button(page, "New disk").click();
  await dialog(page).getByLabel("Name").fill("roomy");
  await submit(page, "Create");
  await page.getByRole("heading", { name: "roomy" }).waitFor();
  const disk = diskOf(alice, "roomy");
  for (const text of ["first version", "second"]) await disk.write("plan.txt", text);
  await act(page, "plan.txt", "Versions");
  await see(dialog(page), "alice");
  await inspect(page, "versions-authors");
  await page.keyboard.press("Escape");
  await go(page, "/trash?disk=roomy");
  await button(page, "Space").click();
  await see(dialog(page), "13 B");
  await inspect(page, "space");
  await button(page, "Erase versions").click();
  await page.getByRole("button", { name: "Delete forever" }).click();
  await eventually(async () => (await disk.call("GET", "space")).versions.count, 0);
  assert.equal(await disk.text("plan.txt"), "second");
}

await run(linkWithCode, linksToFiles, uploadLink, members, sharedFolder, displayName, pageInBucket, linkRules, space);
