import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { act, button, dialog, diskOf, drop, entry, homeOf, localFiles, see, submit } from "./files_support.mjs";
import { client, eventually, given, inspect, open, run } from "./harness.mjs";

const { alice, boss } = given;
const home = await homeOf(alice);
const team = diskOf(boss, "team");

async function change(path, operation) {
  const operations = [{ node: (await home.entry(path)).id, if_revision: "*", ...operation }];
  assert.equal((await home.call("POST", "operations", { operations })).results[0].error, undefined);
}

/** Uploads the folder Pay into `into`, and calls `meanwhile` when a small, a medium and a large file are on their way. */
async function uploadWhile(into, meanwhile) {
  await home.put({ [`${into}/`]: "" });
  const page = await open(alice, `/files?path=${into}`);
  // Requests go side by side only once the line has proved fast.
  await drop(page, localFiles({ first: randomBytes(5 << 20) }));
  await see(page, "1 upload finished");
  await change(`${into}/first`, { op: "delete" });
  const held = new Set();
  let release;
  const released = new Promise((resolve) => (release = resolve));
  await page.route(/operations|medium|partNumber/, async (route) => {
    const kind = /operations|medium|partNumber/.exec(route.request().url())[0];
    if (kind !== "operations" || route.request().postData().includes('"put"')) {
      held.add(kind);
      await released;
    }
    await route.continue();
  });
  await drop(page, localFiles({ "Pay/a/small": "x", "Pay/a/medium": randomBytes(300_000), "Pay/a/large": randomBytes(9 << 20) }));
  await eventually(() => held.size, 3);
  await meanwhile();
  release();
  return page;
}

async function uploadFollowsItsFolder() {
  const page = await uploadWhile("Shared", async () => {
    await change("Shared/Pay", { op: "move", path: "Private é" });
    await home.put({ "Shared/Pay/a/": "" });
  });
  await see(page, "3 uploads finished");
  assert.deepEqual([await home.names("Private é/a"), await home.names("Shared/Pay/a")], [["large", "medium", "small"], []]);
}

async function uploadIntoDeletedFolder() {
  const page = await uploadWhile("Inbox", () => change("Inbox/Pay", { op: "delete", recursive: true }));
  await eventually(() => page.getByText("It was moved or deleted.").count(), 3);
  assert.deepEqual(await home.names("Inbox"), []);
}

async function lockedFile() {
  await home.put({ "Office/budget.xlsx": "base" });
  const locked = await fetch(`${given.s3}/_dav/${home.name}/Office/budget.xlsx`, {
    method: "LOCK",
    headers: { Authorization: `Basic ${btoa(`${boss.access_key}:${boss.secret_key}`)}` },
    body: '<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope><locktype><write/></locktype></lockinfo>',
  });
  assert.equal(locked.status, 200);
  const page = await open(alice, "/files?path=Office");
  await see(entry(page, "budget.xlsx"), "root has it open");
  await drop(page, localFiles({ "budget.xlsx": "edited" }));
  await submit(page, "Replace");
  await see(page, "Try again when it is closed.");
  await inspect(page, "file-locked");
  await page.evaluate(() => localStorage.setItem("gabion.view", "grid"));
  await page.reload();
  await see(entry(page, "budget.xlsx"), "root has it open");
  await inspect(page, "tile-locked");
  await act(page, "budget.xlsx", "Unlock");
  await submit(page, "Unlock");
  await page.getByText("root has it open").waitFor({ state: "detached" });
  await home.write("Office/budget.xlsx", "edited");
}

async function moveToAnotherDisk() {
  await home.put({ "Work/Clients/offer.txt": "first", "Work/Clients/tagged.txt": "x" });
  await home.write("Work/Clients/offer.txt", "second");
  await home.call("POST", "links", { path: "Work/Clients/offer.txt", access: "view" });
  // Only the copy itself meets this Deny, so the move stops halfway.
  const { s3 } = client(boss);
  const tags = "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>";
  await s3("PUT", `${home.name}/Work/Clients/tagged.txt?tagging`, tags);
  const deny = { Effect: "Deny", Principal: "*", Action: "s3:PutObjectTagging", Resource: "arn:aws:s3:::team/*" };
  await s3("PUT", "team?policy", JSON.stringify({ Version: "2012-10-17", Statement: [deny] }));
  const page = await open(alice, "/files?path=Work");
  const chooseTeam = async () => {
    await act(page, "Clients", "Move");
    await dialog(page).getByRole("combobox").selectOption("team");
  };
  await chooseTeam();
  await see(dialog(page), /Links to these stop working: .*offer\.txt/);
  await inspect(page, "move-between-disks");
  await button(dialog(page), "Move here").click();
  await see(dialog(page), /tagged\.txt.* was not moved/);
  await page.reload();
  await see(page, "is incomplete");
  await inspect(page, "move-incomplete");
  await s3("DELETE", "team?policy");
  await chooseTeam();
  await submit(page, "Move here");
  assert.deepEqual([await home.names("Work"), await team.names("Clients")], [[], ["offer.txt", "tagged.txt"]]);
  assert.equal((await team.call("GET", "history?path=Clients/offer.txt")).versions.length, 2);
}

await run(uploadFollowsItsFolder, uploadIntoDeletedFolder, lockedFile, moveToAnotherDisk);
