import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { client, eventually, given, go, HOSTILE_NAMES, inspect, LAN_HOST, open, run } from "./harness.mjs";
import { button, choose, dialogOf, submit } from "./cluster_support.mjs";

const { s3 } = client(given.root);
const { s3: remote } = client(given.root, given.remote);
const PASSPHRASE = "a long passphrase";
const VERSIONED = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
const KEY = HOSTILE_NAMES[0];
const PATH = encodeURIComponent(KEY);
const CONTENT = randomBytes(100_000);

const bytesOf = async (response) => Buffer.from(await (await response).arrayBuffer());
const shown = (page, text) => page.getByText(text, { exact: true }).first().waitFor();

/** Sets the fields of the open dialog, by their labels. */
async function fill(page, values) {
  for (const [label, value] of Object.entries(values)) {
    const field = dialogOf(page).getByLabel(label, { exact: true });
    await ((await field.evaluate((one) => one.localName)) === "select" ? field.selectOption(value) : field.fill(value));
  }
}

async function addRemote() {
  await remote("PUT", "vault");
  const page = await open(given.root, "/remotes");
  await button(page, "Add remote").click();
  await fill(page, {
    Name: "paris",
    Address: given.remote,
    "Access key": given.root.access_key,
    "Secret key": "not the secret key",
    "Tenant that may replicate to it (optional)": "default",
    "Bucket to try (optional)": "vault",
  });
  await button(page, "Add").click();
  await dialogOf(page).getByRole("alert").waitFor();
  await fill(page, { "Secret key": given.root.secret_key });
  await submit(page, "Add");
  await page.getByRole("row", { name: /^paris/ }).waitFor();
  await inspect(page, "backup-remotes");
}

async function backUpAndRestore() {
  await s3("PUT", "photos");
  await s3("PUT", `photos/${PATH}`, CONTENT);
  const page = await open(given.root, "/backups");
  await button(page, "Add backup").click();
  await fill(page, { Name: "main", Repository: "paris", "Bucket and optional prefix": "vault/main" });
  await fill(page, { Passphrase: PASSPHRASE, "Repeat the passphrase": "another passphrase" });
  await button(page, "Add").click();
  await shown(page, "The two passphrases differ.");
  await inspect(page, "backup-add");
  await fill(page, { "Repeat the passphrase": PASSPHRASE });
  await submit(page, "Add");
  const backUp = async () => {
    await button(page, "Back up now").click();
    await shown(page, "All changes before your request are backed up.");
  };
  await backUp();

  // The form takes whole seconds, so the deletion has to wait for the next one.
  const time = Math.ceil(Date.now() / 1000) * 1000;
  await eventually(() => Date.now() > time);
  await s3("DELETE", `photos/${PATH}`);
  await page.reload();
  await backUp();
  await inspect(page, "backup-status");

  await button(page.getByRole("row", { name: /photos/ }), "Restore").click();
  const local = new Date(time).toISOString().slice(0, 19).replace(/:00$/, "");
  await shown(page, "Nothing was here at that time.");
  await page.getByRole("checkbox", { name: /^The latest state/ }).uncheck();
  await fill(page, { "Point in time (UTC)": local });
  await page.getByRole("group", { name: "Contents at that time" }).getByRole("button").waitFor();
  await fill(page, { "File or folder to restore": KEY });
  await page.getByRole("checkbox", { name: /^Dry run/ }).check();
  await button(page, "Start dry run").click();
  const dryRun = page.getByRole("dialog", { name: /^Dry run/ });
  await shown(dryRun, "Dry run ended");
  await dryRun
    .getByRole("row", { name: /Would be written/ })
    .getByText(`photos/${KEY}`)
    .waitFor();
  await button(dryRun, "Close").click();
  await page.getByRole("checkbox", { name: /^Dry run/ }).uncheck();
  await button(dialogOf(page), "Restore").click();
  const question = page.getByRole("dialog", { name: "Confirm the restore" });
  await question.waitFor();
  await assert.rejects(s3("GET", `photos/${PATH}`), /404/);
  await button(question, "Restore").click();
  await shown(page, "Done");
  assert.deepEqual(await bytesOf(s3("GET", `photos/${PATH}`)), CONTENT);
  await inspect(page, "backup-restore");
}

async function replicate() {
  for (const send of [s3, remote]) {
    await send("PUT", "mirrored");
    await send("PUT", "mirrored?versioning", VERSIONED);
  }
  await s3("PUT", "mirrored/one", CONTENT);
  const page = await open(given.root, "/tenant/buckets/mirrored?tab=replication");
  await button(page, "Add rule").click();
  await fill(page, { "Name (optional)": "all", Remote: "paris", "Bucket at the remote": "mirrored" });
  await submit(page, "Save");
  await go(page, "/replication");
  await page.getByRole("row", { name: /paris:mirrored Up to date/ }).waitFor();
  await eventually(() => bytesOf(remote("GET", "mirrored/one")), CONTENT);
  await inspect(page, "backup-replication");

  await go(page, "/tenant/buckets/mirrored?tab=replication");
  await choose(page, "all", "Delete");
  await submit(page, "Delete");
  await assert.rejects(s3("GET", "mirrored?replication"), /404/);
}

async function importBucket() {
  await remote("PUT", "legacy");
  await remote("PUT", "legacy/one", CONTENT);
  const page = await open(given.root, "/imports");
  await button(page, "Start import").click();
  await fill(page, { Buckets: "legacy" });
  await submit(page, "Start");
  await shown(page, "Copied, not finished");
  await button(page, "Finish").click();
  await submit(page, "Finish");
  await shown(page, "Finished");
  assert.deepEqual(await bytesOf(s3("GET", "legacy/one")), CONTENT);
  await inspect(page, "backup-imports");

  const warning = "MinIO does not list some keys.";
  await page.route(/\/admin\/imports$/, async (route) => {
    const { items } = await (await route.fetch()).json();
    await route.fulfill({ json: { items: items.map((one) => ({ ...one, warning })) } });
  });
  await shown(page, warning);
  await inspect(page, "backup-import-warning");
  await page.unrouteAll({ behavior: "ignoreErrors" });
}

async function noPassphraseWithoutTls() {
  const page = await open(null, "/", { base: given.console.replace("127.0.0.1", LAN_HOST) });
  await page.getByLabel("User name").fill(given.root.access_key);
  await page.getByLabel("Password").fill(given.root.secret_key);
  await button(page, "Sign in").click();
  await page.getByText("Backup and transfer").click();
  await page.getByRole("link", { name: "Backups" }).click();
  await button(page, "Add backup").click();
  await page.getByText("The passphrase would be sent unencrypted").waitFor();
  assert.equal(await dialogOf(page).locator("[type=password]").count(), 0);
  assert.ok(await button(page, "Add").isDisabled());
}

await run(addRemote, backUpAndRestore, replicate, importBucket, noPassphraseWithoutTls);
