import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { adminJson, applyPlan, button, choose, commandIn, dialogOf, shell, submit } from "./cluster_support.mjs";
import { client, eventually, given, go, inspect, open, run } from "./harness.mjs";

const { s3 } = client(given.boss);
await s3("PUT", "data");

async function classes() {
  const page = await open(given.root, "/cluster/classes");
  await button(page, "Define a class").click();
  await page.getByLabel("Data shards").fill("8");
  await button(page, "Show plan").click();
  await dialogOf(page).getByRole("alert").getByText("needs 9 drives").waitFor();
  await page.getByLabel("Data shards").fill("1");
  await page.getByLabel("Parity shards").fill("2");
  await page.getByText("the loss of 2 drives, and takes 3").waitFor();
  await inspect(page, "cluster-class-dialog");
  await button(page, "Show plan").click();
  assert.match(await shell(`${await commandIn(page)} --dry-run`), /STANDARD_IA to 1\+2/);
  await applyPlan(page);
  await page.getByRole("row", { name: "STANDARD_IA 1+2" }).waitFor();
  await inspect(page, "cluster-classes");

  await go(page, "/cluster/tenants");
  await choose(page, "acme", "Default class");
  await dialogOf(page).getByLabel("Storage class").selectOption("STANDARD_IA");
  await submit(page, "Save");
  // A gateway learns of a new class a moment after it is defined.
  await eventually(async () => {
    await s3("PUT", "data/cold", new Uint8Array(20_000));
    return (await s3("HEAD", "data/cold")).headers.get("x-amz-storage-class");
  }, "STANDARD_IA");

  await go(page, "/cluster/classes");
  await choose(page, "STANDARD_IA", "Remove the class");
  await page.getByText("has objects or uploads in progress").waitFor();
  await submit(page, "Cancel");
  await s3("DELETE", "data/cold");
  await choose(page, "STANDARD_IA", "Remove the class");
  await applyPlan(page);
  await page.getByRole("row", { name: "STANDARD_IA" }).waitFor({ state: "detached" });
}

async function tenantKeys() {
  const page = await open(given.root, "/cluster/keys");
  await button(page, "New key").click();
  await dialogOf(page).getByLabel("Tenant").selectOption("acme");
  await dialogOf(page).getByLabel("Name").fill("payroll");
  await submit(page, "Create");
  const name = "acme/payroll";
  await s3("PUT", "data/wages", "secret", {
    "x-amz-server-side-encryption": "aws:kms",
    "x-amz-server-side-encryption-aws-kms-key-id": "payroll",
  });
  const read = () =>
    s3("GET", "data/wages").then(
      (response) => response.text(),
      ({ message }) => /KMS\.\w+/.exec(message)?.[0],
    );
  const act = async (action, shown, { typed = false } = {}) => {
    await choose(page, name, action);
    if (typed) await dialogOf(page).getByRole("textbox").fill(name);
    await submit(page, action);
    await page.getByRole("row", { name: `${name} ${shown}` }).waitFor();
  };
  await act("Rotate", "Enabled 2");
  await act("Disable", "Disabled", { typed: true });
  await eventually(read, "KMS.DisabledException");
  await act("Schedule deletion", "Deletion on", { typed: true });
  await inspect(page, "cluster-keys");
  await act("Keep the key", "Disabled");
  await act("Enable", "Enabled");
  await eventually(read, "secret");
}

async function doctor() {
  const page = await open(given.root, "/cluster/doctor");
  const backup = page.locator(".cluster-list > li").filter({ has: page.getByRole("heading", { name: "Backup" }) });
  await backup.getByText("NO_BACKUP").waitFor();
  await page.getByText("checks need attention").waitFor();
  await inspect(page, "cluster-doctor");
  const [repository, passphrase] = ["repository", "passphrase"].map((name) => join(given.directory, name));
  mkdirSync(repository);
  writeFileSync(passphrase, "a long passphrase for the test");
  await shell(`gabion admin backup add all ${repository} --passphrase-file ${passphrase} && gabion admin backup now all --wait`);
  await button(page, "Check again").click();
  await backup.getByText("Passed").waitFor();

  await page.route("**/admin/doctor", (route) => route.abort());
  await button(page, "Check again").click();
  await page.getByRole("alert").waitFor();
  assert.equal(await page.getByText("Passed").count(), 0, "an earlier result is still shown");
}

/** A test's drives share a device, so the advice for a single drive needs a changed answer. */
async function theft() {
  const page = await open(given.root, "/cluster");
  await page.getByText(/on a device of its own\.$/).waitFor();
  await inspect(page, "cluster-theft");
  await page.route("**/admin/cluster", async (route) => {
    const response = await route.fetch();
    const exposure = "a stolen drive reveals names and keys until you save the code of: gabion recovery-code";
    await route.fulfill({ response, json: { ...(await response.json()), exposure } });
  });
  await go(page, "/cluster/keys");
  await page.getByText("gabion recovery-code --confirm").waitFor();
  await inspect(page, "cluster-recovery-code");
  await page.unrouteAll({ behavior: "ignoreErrors" });
}

async function onAPhoneInChinese() {
  const page = await open(given.root, "/cluster/classes", { language: "zh-CN", phone: true });
  for (const [name, title] of Object.entries({ classes: "存储类别", keys: "加密密钥", doctor: "体检", upgrade: "升级" })) {
    await go(page, `/cluster/${name}`);
    await page.getByRole("heading", { name: title, level: 1 }).waitFor();
    await inspect(page, `cluster-${name}-zh-phone`);
  }
  await page.getByText("没有正在进行的升级").waitFor();
}

/** Rotates the master key of the server at `base`. `prepare` fills the dialog. */
async function rotateMasterKey(base, prepare) {
  const state = () => adminJson(`--endpoint ${base} cluster master-key`);
  const before = await state();
  const page = await open(given.root, "/cluster/keys", { base });
  await page.getByText(before.name).waitFor();
  await button(page, "Rotate the master key").click();
  await prepare(page);
  await submit(page, "Rotate");
  await eventually(() => state().then(({ name, changing }) => name !== before.name && !changing));
  await page.reload();
  await button(page, "Sign in").waitFor(); // as the dialog has said
}

const storedMasterKey = () => rotateMasterKey(given.console, (page) => page.getByText("make a new copy").waitFor());

const suppliedMasterKey = () =>
  rotateMasterKey(given.byHand, async (page) => {
    await page.getByLabel("New master key").fill(given.nextKey);
    await page.getByLabel("Repeat the key").fill("0".repeat(64));
    await button(page, "Rotate").click();
    await page.getByText("The two keys differ").waitFor();
    await inspect(page, "cluster-master-key");
    await page.getByLabel("Repeat the key").fill(given.nextKey);
  });

const groups = {
  basics: [classes, tenantKeys, doctor, theft],
  phone: [onAPhoneInChinese],
  master_key: [storedMasterKey, suppliedMasterKey],
};
await run(...groups[given.group]);
