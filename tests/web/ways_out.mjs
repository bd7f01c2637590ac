import assert from "node:assert/strict";
import { act, button, choose, dialog, diskOf, drop, homeOf, localFiles, see, submit } from "./files_support.mjs";
import { client, eventually, given, go, inspect, open, run } from "./harness.mjs";

const { alice, bob, carol, boss } = given;
const MIB = 1 << 20;
const question = (page, name) => page.getByRole("dialog", { name });

async function abandonedUpload() {
  const home = await homeOf(carol);
  await home.put({ "Inbox/": "" });
  const { url } = await home.call("POST", "links", { path: "Inbox", access: "upload" });
  const begun = await (await fetch(`${url}/uploads?name=film.mov&size=${11 * MIB}`, { method: "POST" })).json();
  const part = `${url}/parts?upload=${encodeURIComponent(begun.upload)}&number=1`;
  assert.ok((await fetch(part, { method: "PUT", body: Buffer.alloc(begun.part_bytes) })).ok);

  const page = await open(carol, "/files");
  const upload = () => drop(page, localFiles({ "talk.mov": Buffer.alloc(8 * MIB) }));
  await button(page, "Upload").waitFor();
  await upload();
  await see(page, "does not fit in what is left of the quota");
  assert.equal((await home.call("GET", "space")).uploads.count, 1, "the refused upload has not begun");

  const phone = await open(carol, "/account", { language: "zh-CN", phone: true });
  await button(phone, "“我的文件”的空间").click();
  await see(dialog(phone), "上传链接的访客");
  await inspect(phone, "space-uploads-phone-zh");

  await go(page, "/account");
  await button(page, "Space of My files").waitFor();
  await inspect(page, "storage");
  await button(page, "Space of My files").click();
  await see(dialog(page), "a visitor of an upload link");
  for (const absent of ["Erase versions", "Empty the trash"]) assert.equal(await button(page, absent).count(), 0, absent);
  await inspect(page, "space-uploads");
  await button(page, "Discard all").click();
  await button(question(page, "Discard 1 unfinished upload?"), "Discard").click();
  await button(page, "Discard all").waitFor({ state: "detached" });
  await page.keyboard.press("Escape");
  await go(page, "/files");
  await button(page, "Upload").waitFor();
  await upload();
  await eventually(() => home.names(""), ["Inbox", "talk.mov"]);
}

async function endingLinks() {
  await client(alice).disk("POST", "disks", { name: "team" });
  const team = diskOf(alice, "team");
  await team.put({ "Inbox/": "", "Plans/": "" });
  await team.call("PUT", "members", { user: "bob", role: "editor" });
  await team.call("PUT", "members", { user: "carol", role: "reader", path: "Inbox" });
  for (const path of ["Inbox", "Plans"]) await diskOf(bob, "team").call("POST", "links", { path, access: "upload" });
  const working = async () => (await team.call("GET", "links")).links.filter(({ dead }) => !dead).length;
  const decline = async (page, title, text, name) => {
    await see(question(page, title), text);
    await inspect(page, name);
    await question(page, title)
      .getByRole("button", { name: /^(Cancel|取消)$/ })
      .click();
    await question(page, title).waitFor({ state: "detached" });
    assert.equal(await working(), 2, title);
  };
  const both = "2 links will stop working";

  const admin = await open(boss, "/tenant/users/bob");
  await button(admin, "Disable").click();
  await decline(admin, "Disable bob", `At least ${both}. Access to shared disks and folders, and links in disks`, "losses-user");
  const phone = await open(alice, "/disks/team", { language: "zh-CN", phone: true });
  await choose(phone, "此文件夹的操作", "成员");
  await button(phone, "移除 bob").click();
  await decline(phone, "移除 bob？", "2 个链接将失效", "losses-member-phone-zh");

  const page = await open(alice, "/disks/team");
  await act(page, "Inbox", "Delete");
  await decline(page, "Delete", "1 link will stop working. 1 share with a user or group will end.", "losses-folder");
  await choose(page, "Actions for this folder", "Members");
  await page.getByLabel("Role of bob").selectOption("Reader");
  await decline(page, "Change the role of bob?", both, "losses-role");
  await eventually(() => page.getByLabel("Role of bob").inputValue(), "editor");
  await dialog(page).getByLabel("Name").fill("bob");
  await dialog(page).getByLabel("Role", { exact: true }).selectOption("Reader");
  await button(page, "Add member").click();
  await decline(page, "Change the role of bob?", both, "losses-added-again");
  await button(page, "Remove bob").click();
  await decline(page, "Remove bob?", both, "losses-member");
  await button(dialog(page).locator("header"), "Close").click();

  await act(page, "Plans", "Delete");
  await submit(page, "Delete");
  await eventually(working, 1);
}

await run(abandonedUpload, endingLinks);
