// Each case continues where the one before it ended.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { act, button, choose, dialog, entry, see, shownNames, submit } from "./files_support.mjs";
import { eventually, given, go, inspect, open, pick, run } from "./harness.mjs";
import { admin, join, sendThrough } from "./office_support.mjs";

const { ann, gus, ida, wei } = given;
const CHINESE_PHONE = { language: "zh-CN", phone: true };
const FOLDER_MENU = "Actions for this folder";
const home = await join(gus);
let acmeAddress, customerLink;

function changeDirectory(input) {
  execFileSync(given.ldapmodify[0], given.ldapmodify.slice(1), { input });
  admin("ldap", "sync");
}

const enter = (page, name) => entry(page, name).locator(".name").click();
const marksOf = (page, name) =>
  entry(page, name)
    .locator(".marks > *")
    .evaluateAll((all) => all.map((one) => one.title || one.textContent));
const row = (page, text) => dialog(page).getByRole("listitem").filter({ hasText: text });
const suggestions = (page) => page.getByRole("group", { name: "Matching users" }).getByRole("button");

async function change(path, operation) {
  const operations = [{ node: (await home.entry(path)).id, if_revision: "*", ...operation }];
  assert.equal((await home.call("POST", "operations", { operations })).results[0].error, undefined);
}

async function addMember(page, typed, name) {
  await dialog(page).getByLabel("Name").fill(typed);
  await suggestions(page).filter({ hasText: name }).click();
  await button(page, "Add member").click();
  await page.getByLabel(`Role of ${name}`).waitFor();
}

/** Inspects the page, and the same address in Chinese on a phone, where `prepare` opens what the page has open. */
async function inspectBoth(page, who, name, prepare) {
  await inspect(page, `office-${name}`);
  const phone = await open(who, page.url(), CHINESE_PHONE);
  await prepare(phone);
  await inspect(phone, `office-${name}-phone`);
  await phone.context().close();
}

async function gusShares() {
  await (await join(ann)).put({ "Clients/Acme/hers.txt": "Ann's own" });
  await home.put({ "Clients/Acme/offer.txt": "Ten crates", "Clients/Inbox/": "", "resignation.txt": "Dear Ida" });
  const page = await open(gus, "/files");
  await act(page, "Clients", "Share");
  await addMember(page, "sal", "sales");
  await page.keyboard.press("Escape");
  await eventually(() => marksOf(page, "Clients"), ["Shared"]);
  assert.deepEqual(await marksOf(page, "resignation.txt"), []);
  await enter(page, "Clients");
  await act(page, "Acme", "Share");
  await addMember(page, "张", "张伟"); // who has never signed in
  await button(page, "New public link").click();
  await page.getByLabel("Ask for an access code").uncheck();
  await button(page, "Create link").click();
  customerLink = await dialog(page).locator("code").textContent();
  await submit(page, "Done");
  await eventually(() => marksOf(page, "Acme"), ["Shared", "Has a public link"]);

  await go(page, "/files?path=Clients/Acme/");
  await entry(page, "offer.txt").waitFor();
  await see(page.locator(".page-head"), "Has a public link");
  assert.deepEqual(await marksOf(page, "offer.txt"), []);
  await page.waitForURL(/node=/);
  acmeAddress = page.url();
  await act(page, "offer.txt", "Share");
  await see(row(page, "sales"), /Through the folder Clients.*Ann Lee, Gus O'Brien.*not signed in yet/);
  await see(row(page, "View and download"), "Through the folder Acme");
  await inspectBoth(page, gus, "share", async (phone) => {
    await choose(phone, "此文件夹的操作", "分享");
    await dialog(phone).getByRole("textbox").fill("lee");
    await dialog(phone).getByRole("button", { name: "Ann Lee" }).waitFor();
  });
  const customer = await open(null, customerLink);
  await see(customer, "Shared by Gus O'Brien");
  await inspectBoth(customer, null, "link", (phone) => see(phone, "由 Gus O'Brien 分享"));
}

async function weiJoins() {
  const page = await open(wei, "/files");
  await page.getByTitle("Something new is shared with you").click();
  await see(page.getByRole("link", { name: /Acme.*From Gus O'Brien/ }), "New");
  await inspectBoth(page, wei, "new-share", (phone) => see(phone, "来自 Gus O'Brien"));
  await Promise.all([page.waitForResponse(/\/seen/), page.goto(acmeAddress)]);
  await eventually(() => shownNames(page), ["offer.txt"]);
  const weisAddress = page.url();
  await go(page, "/shared");
  await page.reload();
  await see(page, "From Gus O'Brien");
  assert.equal(await page.locator(".badge").count(), 0);

  // Ann reaches the folder through another share, and has one of the same path herself.
  const anns = await open(ann, acmeAddress);
  await eventually(() => shownNames(anns), ["offer.txt"]);
  await enter(anns, "offer.txt");
  await see(dialog(anns), "Ten crates");
  const fileAddress = anns.url();
  await page.goto(fileAddress);
  await see(dialog(page), "Ten crates");
  await page.goto(`${given.console}/console/#/edit/${home.name}/${(await home.entry("resignation.txt")).id}`);
  await see(page, "It is not shared with you");
  await inspectBoth(page, wei, "no-access", (phone) => see(phone, "此项目未与你共享"));

  const owners = await open(gus, weisAddress);
  await act(owners, "offer.txt", "Move");
  await button(dialog(owners), "New folder").click();
  await dialog(owners).getByRole("textbox").fill("Sent");
  await button(owners, "Create").click();
  await see(dialog(owners), "Acme / Sent");
  await inspectBoth(owners, gus, "move", async (phone) => {
    await entry(phone, "offer.txt").getByRole("button").click();
    await pick(phone.getByRole("menuitem", { name: "移动" }));
  });
  await submit(owners, "Move here");
  assert.deepEqual(await home.names("Clients/Acme/Sent"), ["offer.txt"]);
  await anns.reload();
  await see(dialog(anns), "Ten crates");
}

async function aCustomerSendsFiles() {
  const { url } = await home.call("POST", "links", { path: "Clients/Inbox", access: "upload" });
  await sendThrough(url, "order.txt");
  const page = await open(gus, "/files");
  await eventually(() => marksOf(page, "Clients"), ["New", "Shared"]);
  await enter(page, "Clients");
  await see(entry(page, "Inbox"), "New");
  await inspectBoth(page, gus, "marks", (phone) => phone.locator(".bar > button").click());
  await enter(page, "Inbox");
  await see(entry(page, "order.txt"), "New");
  await sendThrough(url, "second.txt");
  await see(entry(page, "second.txt"), "New");
  await eventually(async () => (await home.call("GET", "node?path=Clients&marks=true")).marks, ["shared"]);
  await page.reload();
  await entry(page, "second.txt").waitFor();
  assert.equal(await entry(page, "second.txt").locator(".marks").count(), 0);
  await choose(page, FOLDER_MENU, "Activity");
  await see(row(page, "order.txt"), "Added by a visitor of an upload link");
  await inspectBoth(page, gus, "activity", async (phone) => {
    await choose(phone, "此文件夹的操作", "动态");
    await see(phone, "上传链接的访客");
  });
}

async function idaAdministers() {
  await (await join(ida)).put({ "agenda.txt": "Monday" });
  const page = await open(ida, "/disks");
  await see(page, "Files of Gus O'Brien");
  await inspectBoth(page, ida, "homes", (phone) => see(phone, "Gus O'Brien 的文件"));
  await page.goto(acmeAddress);
  await page.getByLabel("Reason").fill("Gus is ill, ticket 4711");
  await inspectBoth(page, ida, "closed-home", (phone) => see(phone, "这是同事的个人文件"));
  await button(page, "Open as an administrator").click();
  await eventually(() => shownNames(page), ["Sent"]);
  await eventually(() => /InspectDisk.*ticket 4711/.test(admin("audit", "export")));
  for (const [route, title] of [
    ["/recent", "Recent"],
    ["/search?q=txt", "Search"],
  ]) {
    await go(page, route);
    await page.getByRole("heading", { name: title }).waitFor();
    await page.locator(".file-list > footer:not(:has(.spinner))").waitFor();
    assert.deepEqual(await shownNames(page), ["agenda.txt"]);
  }
  await go(page, "/account");
  await eventually(() => page.locator(".account-amounts .name").allTextContents(), ["My files"]);
}

async function aFolderIsDeleted() {
  await home.put({ "Fair/Booth/plan.txt": "plan", "Fair/Booth/costs.txt": "costs", "Fair/guests.txt": "guests" });
  await home.call("POST", "links", { path: "Fair/guests.txt", access: "view" });
  const page = await open(gus, "/files?path=Fair/");
  await choose(page, FOLDER_MENU, "Show size");
  await see(dialog(page), "15 B · 3 items");
  await inspectBoth(page, gus, "size", (phone) => choose(phone, "此文件夹的操作", "查看大小"));
  await change("Fair", { op: "delete", recursive: true });
  await go(page, "/links");
  await see(page.getByRole("row", { name: "guests.txt" }), "is deleted");
  await inspectBoth(page, gus, "links", (phone) => see(phone, "guests.txt"));
  await go(page, "/trash");
  await enter(page, "Fair");
  await enter(page, "Booth");
  await act(page, "plan.txt", "Restore");
  await eventually(() => shownNames(page), ["costs.txt"]);
  assert.deepEqual([await home.names("Fair"), await home.names("Fair/Booth")], [["Booth"], ["plan.txt"]]);
  await inspectBoth(page, gus, "trash", (phone) => see(phone, "costs.txt"));
  await page.getByRole("link", { name: "Fair" }).click();
  await entry(page, "guests.txt").waitFor();
  await button(page, "Restore all").click();
  await see(page, "The trash is empty");
  assert.equal(await home.text("Fair/Booth/costs.txt"), "costs");
}

async function namesChange() {
  changeDirectory(
    `dn: ${ann.dn}\nchangetype: modify\nreplace: cn\ncn: Ann Müller\n\ndn: ${ann.dn}\nchangetype: modrdn\nnewrdn: uid=amueller\ndeleteoldrdn: 1`,
  );
  const sales = gus.dn.replace("uid=gus,ou=people", "cn=sales,ou=groups");
  changeDirectory(`dn: ${sales}\nchangetype: modify\nadd: member\nmember: ${ann.dn.replace("ann", "amueller")}`);
  ann.user = "amueller";
  await change("Clients", { op: "move", path: "Customers" });
  const anns = await open(ann, acmeAddress);
  await eventually(() => shownNames(anns), ["Sent"]);
  const page = await open(gus, acmeAddress);
  await act(page, "Sent", "Share");
  await see(row(page, "sales"), /Through the folder Customers.*Ann Müller/);
  await choose(anns, FOLDER_MENU, "Leave");
  await button(dialog(anns), "Leave").click();
  await see(dialog(anns), "shared with one of your groups");
}

async function gusLeaves() {
  changeDirectory(`dn: ${gus.dn}\nchangetype: delete`);
  await eventually(async () => (await fetch(`${customerLink}/info`)).status, 404);
  admin("user", "handover", "gus", "--to", "ann", "--yes");
  await see(await open(null, customerLink), "Shared by Ann Müller");
  const page = await open(ann, "/disks");
  await page.getByRole("link", { name: "Files of Gus O'Brien (has left)" }).click();
  await enter(page, "Customers");
  await eventually(() => marksOf(page, "Acme"), ["Shared", "Has a public link"]);
  await act(page, "Acme", "Share");
  await dialog(page).getByLabel("Name").fill("gus");
  await button(page, "Add member").click();
  await see(dialog(page), "No user or group is named");
  await inspect(page, "office-handed-over");
}

async function aNamesakeArrives() {
  changeDirectory(
    `dn: ${gus.dn.replace("uid=gus,ou=people", "cn=sales,ou=groups")}\nchangetype: modify\ndelete: member\nmember: ${gus.dn}`,
  );
  changeDirectory(`dn: ${gus.dn}\nobjectClass: inetOrgPerson\nsn: x\ncn: Gus Tanaka\nuserPassword: ${gus.password}`);
  const page = await open(gus, "/files");
  await see(page, "This folder is empty");
  await page.goto(acmeAddress);
  await see(page, "It is not shared with you");
  const anns = await open(ann, acmeAddress);
  await entry(anns, "Sent").waitFor();
  await anns.reload();
  await choose(anns, FOLDER_MENU, "Share");
  await dialog(anns).getByLabel("Name").fill("gus");
  await eventually(() => suggestions(anns).locator(".name").allTextContents(), ["Gus Tanaka"]);
  await addMember(anns, "gus", "Gus Tanaka");
  await button(page, "Try again").click();
  await eventually(() => shownNames(page), ["Sent"]);
  await anns.keyboard.press("Escape");
  await choose(anns, FOLDER_MENU, "Activity");
  await see(dialog(anns), "Moved by Gus O'Brien (has left)");
}

async function weiLeavesTheShare() {
  admin("quota", "set", "--user", "wei", "--bytes", "1MB");
  const page = await open(wei, acmeAddress);
  await act(page, "Sent", "Copy");
  await submit(page, "Copy here");
  await choose(page, FOLDER_MENU, "Leave");
  await submit(page, "Leave");
  await see(page, "Nothing is shared with you");
  await go(page, "/account");
  await see(page.getByRole("list", { name: "Where your quota is used" }), "Files of Gus O'Brien");
  await inspectBoth(page, wei, "quota", (phone) => phone.locator(".account-held").scrollIntoViewIfNeeded());
}

await run(
  gusShares,
  weiJoins,
  aCustomerSendsFiles,
  idaAdministers,
  aFolderIsDeleted,
  namesChange,
  gusLeaves,
  aNamesakeArrives,
  weiLeavesTheShare,
);
