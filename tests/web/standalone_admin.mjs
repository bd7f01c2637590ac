import assert from "node:assert/strict";
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { client, eventually, given, go, HOSTILE_NAMES, inspect, open, run } from "./harness.mjs";
import { adminJson, applyPlan, button, choose, commandIn, dialogOf, inspectPages, shell, submit } from "./cluster_support.mjs";

const { s3 } = client(given.root);

async function onlyForOperators() {
  const page = await open(given.boss, "/cluster/tenants");
  await page.getByRole("alert").or(page.getByText("There is no such page")).waitFor();
  assert.equal(await page.locator('a[href^="#/cluster"]').count(), 0);
  assert.equal(await page.getByRole("table").count(), 0);
}

async function addDrive() {
  await s3("PUT", "data");
  await s3("PUT", "data/large", new Uint8Array(3_000_000));
  const page = await open(given.root, "/cluster");
  await page.getByText("Some objects may not survive the loss of one device.").waitFor();
  await page.getByText("Every object survives the loss of 1 drive, but not of a node.").waitFor();
  await inspect(page, "cluster-health-standalone");

  await go(page, "/cluster/nodes");
  await choose(page, "n1", "Add drive");
  const path = join(given.directory, "it's <b>a $drive");
  await page.getByLabel("Directory").fill(join(given.directory, "drive1"));
  await button(page, "Show plan").click();
  await dialogOf(page).getByRole("alert").waitFor();
  mkdirSync(path);
  await page.getByLabel("Directory").fill(` ${path} `);
  await button(page, "Show plan").click();
  await page.getByRole("row", { name: "Drives that take data 3 4" }).waitFor();
  assert.match(await shell(`${await commandIn(page)} --dry-run --json`), /"kind":"Plan"/);
  assert.equal((await adminJson("drive ls")).items.length, 3, "a plan has changed the cluster");
  await applyPlan(page);
  await page.getByRole("button", { name: /^n1\/it/ }).click();
  await dialogOf(page).getByText(path, { exact: true }).waitFor();
  await inspect(page, "cluster-drive");
}

async function tenants() {
  const page = await open(given.root, "/cluster/tenants");
  await button(page, "New tenant").click();
  await dialogOf(page).getByLabel("Name").fill(HOSTILE_NAMES[1]);
  await button(page, "Create").click();
  await dialogOf(page).getByRole("alert").getByText("lower-case letters").waitFor();
  await dialogOf(page).getByLabel("Name").fill(" Globex ");
  await button(page, "Create").click();
  const shown = (name) => page.getByRole("group", { name }).locator("code").textContent();
  const globex = client({ access_key: await shown("Access key"), secret_key: await shown("Secret key") });
  await inspect(page, "cluster-new-tenant");
  await submit(page, "Done");
  await eventually(async () => (await globex.s3("GET", "")).ok);

  const quota = async () => (await adminJson("quota ls --tenant globex")).items[0]?.bytes;
  await choose(page, "globex", "Storage quota");
  await page.getByRole("textbox", { name: "Storage quota" }).fill("50");
  await button(page, "Save").click();
  await page.getByText("needs a unit").waitFor();
  await page.getByRole("textbox", { name: "Storage quota" }).fill("1.5GB");
  const command = await commandIn(page);
  await submit(page, "Save");
  assert.equal(await quota(), 1_500_000_000);
  await choose(page, "globex", "Storage quota");
  await page.getByRole("textbox", { name: "Storage quota" }).fill("");
  await submit(page, "Save");
  assert.equal(await quota(), undefined);
  await shell(command);
  assert.equal(await quota(), 1_500_000_000);

  await choose(page, "globex", "Suspend");
  assert.equal(await commandIn(page), "gabion admin tenant suspend globex");
  await submit(page, "Suspend");
  await page.getByRole("row", { name: /globex Suspended/ }).waitFor();
  await inspect(page, "cluster-tenants");
  await choose(page, "globex", "Delete");
  await page.getByLabel("Type globex to confirm").fill("globex");
  await submit(page, "Delete");
  await page.getByRole("row", { name: /globex/ }).waitFor({ state: "detached" });
}

async function auditLog() {
  const acme = client(given.boss);
  await acme.s3("PUT", "logged");
  for (const name of HOSTILE_NAMES) await acme.s3("PUT", `logged/${encodeURIComponent(name)}`, "x");
  await acme.s3("GET", "logged");
  await assert.rejects(acme.s3("GET", "logged/missing"));
  await eventually(async () => (await shell("gabion admin audit export --tenant acme")).includes("missing"));
  const page = await open(given.root, "/cluster/audit?tenant=acme");
  const subjects = () => page.locator("tbody .small").filter({ hasText: "logged" }).allTextContents();
  await eventually(subjects, [...HOSTILE_NAMES.map((name) => `logged/${name}`).reverse(), "logged"]);
  await page.getByText("Records of n1 may be missing").waitFor();
  await inspect(page, "cluster-audit");
  assert.match(await shell(await page.locator(".copyable code").textContent()), /"key":"missing"/);
  await page.getByLabel("Show").selectOption("Failures");
  await eventually(subjects, ["logged/missing"]);
  await page.getByLabel("Show").selectOption("Everything");
  await page.getByLabel("Containing").fill(" ONERROR=");
  await page.keyboard.press("Enter");
  await eventually(subjects, [`logged/${HOSTILE_NAMES[0]}`]);
  await button(page, "Details").click();
  await dialogOf(page).getByText(HOSTILE_NAMES[0], { exact: true }).waitFor();
}

async function backups() {
  const [repository, passphrase] = [join(given.directory, "repository"), join(given.directory, "passphrase")];
  writeFileSync(passphrase, "a long passphrase");
  await adminJson(`backup add nightly ${repository} --passphrase-file ${passphrase}`);
  await adminJson("backup now --wait");
  const page = await open(given.root, "/cluster");
  await page.getByRole("row", { name: /^nightly Up to date .* None yet$/ }).waitFor();
  renameSync(repository, `${repository}.away`);
  await adminJson("backup now");
  await page.getByRole("row", { name: /^nightly Waiting/ }).waitFor();
  await page.getByRole("heading", { name: "A backup cannot continue" }).waitFor();
  await page.getByRole("row", { name: /^nightly/ }).scrollIntoViewIfNeeded();
  await inspect(page, "cluster-health-backup");
  renameSync(`${repository}.away`, repository);
}

async function inChineseOnAPhone() {
  await inspectPages(await open(given.root, "/cluster", { language: "zh-CN", phone: true, dark: true }), "standalone");
}

async function addNode() {
  const page = await open(given.root, "/cluster/nodes");
  await button(page, "Add node").click();
  await page.getByLabel("Cluster port of this node").fill(given.listen);
  assert.equal(await commandIn(page), `gabion admin cluster init --listen ${given.listen}\ngabion admin node add`);
  await button(page, "Create token").click();
  await page.getByText("Run this on the new machine").waitFor();
  writeFileSync(given.joinFile, await commandIn(page));
}

await run(onlyForOperators, addDrive, tenants, auditLog, backups, inChineseOnAPhone, addNode);
