import assert from "node:assert/strict";
import { adminJson, choose, commandIn, shell } from "./cluster_support.mjs";
import { act, button, dialog, downloaded, drop, entry, homeOf, localFiles, see, submit } from "./files_support.mjs";
import { client, eventually, given, go, inspect, open, run } from "./harness.mjs";

const { alice, boss, root } = given;
const home = await homeOf(alice);
await home.put({ "kept.txt": "kept", "deleted.txt": "gone" });

const setState = (verb) => shell(`gabion admin tenant ${verb} acme`);
const banner = (page) => page.locator(".outage");
const menuOf = (page) => page.getByRole("navigation").first().getByRole("link").allTextContents();
/** An idle page checks the state every 20 seconds. */
const AFTER_A_CHECK = { timeout: 90_000 };

async function aReadOnlyTenantDownloadsAndDeletes() {
  await setState("resume");
  const page = await open(alice, "/files");
  await entry(page, "kept.txt").waitFor();
  await setState("restrict");
  // In a batch, in one request, in parts, and in a new folder.
  await drop(page, localFiles({ small: "x", medium: Buffer.alloc(3 << 20), large: Buffer.alloc(6 << 20), "folder/inner": "x" }));
  const tray = page.getByRole("region", { name: "Uploads" });
  await eventually(() => tray.getByText("This account is read-only, so nothing can be stored.").count(), 4);
  await see(banner(page), "you can download and delete");
  assert.equal(await banner(page).getByRole("link").count(), 0);
  await inspect(page, "tenant-read-only");

  const { bytes } = await downloaded(page, () => act(page, "kept.txt", "Download"));
  assert.equal(String(bytes), "kept");
  await act(page, "deleted.txt", "Delete");
  await eventually(() => home.names(""), ["kept.txt"]);

  const chinese = await open(alice, "/files", { language: "zh-CN", dark: true, phone: true });
  await see(banner(chinese), "此账户为只读状态");
  await inspect(chinese, "tenant-read-only-zh");

  await setState("resume");
  await button(tray, "Try failed uploads again").click();
  await eventually(() => home.names(""), ["folder", "kept.txt", "large", "medium", "small"]);
  await banner(page).waitFor({ state: "detached" });
}

async function aSuspendedUserStaysSignedIn() {
  await setState("resume");
  const page = await open(alice, "/files");
  await entry(page, "kept.txt").waitFor();
  await setState("suspend");
  await go(page, "/trash");
  await see(page, "Files and settings are not available");
  await see(banner(page), "This account is suspended");
  assert.deepEqual(await menuOf(page), []);
  await inspect(page, "tenant-suspended");

  const fresh = await open(null, "/", { language: "zh-CN", phone: true });
  await fresh.locator("[autocomplete=username]").fill("alice");
  await fresh.getByRole("textbox").last().fill("acme");
  await fresh.locator("[type=password]").fill(alice.password);
  await fresh.keyboard.press("Enter");
  await see(banner(fresh), "此账户已停用");
  await inspect(fresh, "tenant-suspended-zh");

  await go(page, "/files");
  await setState("resume");
  await entry(page, "kept.txt").waitFor(AFTER_A_CHECK);
  assert.equal(await banner(page).count(), 0);
}

async function aSuspendedAdministratorSeesTheBill() {
  await setState("resume");
  await client(boss).s3("PUT", "metered");
  await setState("suspend");
  const page = await open(boss, "/");
  const refused = [];
  page.on("response", (response) => response.status() >= 400 && refused.push(response.url()));
  await banner(page).getByRole("link", { name: "See the bill" }).click();
  await see(page, "Not final: the month is not over");
  assert.deepEqual(await menuOf(page), ["Usage", "Bill"]);
  // One write costs 1.2345 yen, and the yen has no decimals.
  await eventually(async () => {
    await page.reload();
    await page.locator(".stat").first().waitFor();
    const cost = await page
      .getByRole("row", { name: /metered Writes/ })
      .getByRole("cell")
      .allTextContents();
    return /^[12]$/.test(cost.at(-1));
  });
  assert.match(await page.locator(".stat strong").first().textContent(), /^\d+ JPY$/);
  await inspect(page, "tenant-suspended-bill");
  await page.getByLabel("Month").selectOption({ index: 2 });
  await page.getByText("Final", { exact: true }).waitFor();

  await page.getByRole("link", { name: "Usage" }).click();
  await page.getByRole("row", { name: /metered/ }).waitFor();
  await see(page, "No limits are set.");
  await inspect(page, "tenant-suspended-usage");
  assert.deepEqual(refused, []);
}

async function theOperatorRestrictsAndResumes() {
  await setState("resume");
  const page = await open(root, "/cluster/tenants");
  await choose(page, "acme", "Make read-only");
  assert.equal(await commandIn(page), "gabion admin tenant restrict acme");
  await submit(page, "Make read-only");
  await page.getByRole("row", { name: /acme Read-only/ }).waitFor();
  await inspect(page, "cluster-tenants-read-only");
  await choose(page, "acme", "Resume");
  await submit(page, "Resume");
  await page.getByRole("row", { name: /acme Active/ }).waitFor();
  assert.equal((await adminJson("tenant list")).items.find(({ name }) => name === "acme").state, "active");
}

async function theOperatorsLimitCannotBeRaised() {
  await setState("resume");
  await shell("gabion admin quota set --tenant acme --default-for users --bytes 7GiB");
  await shell("gabion admin quota set --tenant acme --user alice --bytes 1GiB");
  const page = await open(boss, "/tenant/usage");
  await see(page, "No limits are set.");
  await go(page, "/tenant/users/alice?tab=quota");
  await button(page.locator(".card", { hasText: "Quota and rate limits" }), "Edit").click();
  await page.getByRole("textbox", { name: "Storage quota", exact: true }).fill("2 GiB");
  await button(dialog(page), "Save").click();
  await see(dialog(page), "you can lower it, but not raise or remove it");
}

await run(
  aReadOnlyTenantDownloadsAndDeletes,
  aSuspendedUserStaysSignedIn,
  aSuspendedAdministratorSeesTheBill,
  theOperatorRestrictsAndResumes,
  theOperatorsLimitCannotBeRaised,
);
