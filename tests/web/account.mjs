// Signing in and My account.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { client, eventually, given, go, HOSTILE_NAMES, inspect, LAN_HOST, open, pick, run } from "./harness.mjs";
import { currentStep, oneTimeCode } from "./totp.mjs";

const button = (page, name) => page.getByRole("button", { name, exact: true });
const heading = (page, name) => page.getByRole("heading", { name, exact: true }).waitFor();

async function signIn(page, { user, password, tenant = "" }, code = "") {
  await page.getByLabel("User name").fill(user);
  await page.getByLabel("Password").fill(password);
  await page.getByLabel("Tenant").fill(tenant);
  await page.keyboard.press("Enter");
  if (!code) return;
  await page.getByLabel("One-time code").fill("000000");
  await page.keyboard.press("Enter");
  await page.getByText("This code did not work").waitFor();
  await inspect(page, "sign-in-code");
  await page.getByLabel("One-time code").fill(code);
  await page.keyboard.press("Enter");
}

async function changePassword(page, ...values) {
  for (const [index, label] of ["Current password", "New password", "New password again"].entries()) {
    await page.getByLabel(label, { exact: true }).fill(values[index]);
  }
  await page.keyboard.press("Enter");
}

async function root() {
  const page = await open(null, `${given.console}/#/account`);
  await signIn(page, { user: given.root.access_key, password: "wrong" });
  await page.getByText("Sign-in failed").waitFor();
  await inspect(page, "sign-in-failed");
  await signIn(page, { user: given.root.access_key, password: given.root.secret_key });
  await page.getByText("no keys besides the root credentials").waitFor();
  await inspect(page, "account-root");
  assert.equal(await page.evaluate(() => document.cookie), "");

  const tab = await page.context().newPage();
  await tab.goto(page.url());
  await button(tab, "Sign out").click();
  await heading(page, "Sign in");
}

async function temporaryPassword() {
  const page = await open(null, "/account");
  await signIn(page, { ...given.cyd, user: " Cyd ", tenant: "ACME " });
  await heading(page, "Choose a new password");
  await changePassword(page, given.cyd.password, "Battery-staple-9", "other");
  await page.getByText("are not the same").waitFor();
  await inspect(page, "choose-password");
  await changePassword(page, given.cyd.password, "Battery-staple-9", "Battery-staple-9");
  await eventually(() => page.getByText("Your permissions do not include this").count(), 2);
  await inspect(page, "account-without-permissions");
}

async function selfService() {
  // With the policy that the tenant's pages attach, and that the guide prints.
  const guide = readFileSync(new URL("../../docs/operate/people.md", import.meta.url), "utf8");
  const policy = /```json\n(.*?)```/s.exec(guide)[1];
  const env = { GABION_ROOT_ACCESS_KEY: given.root.access_key, GABION_ROOT_SECRET_KEY: given.root.secret_key };
  const command = ["policy", "put-inline", "SelfService", policy, "--user", "ann", "--tenant", "acme"];
  execFileSync(given.gabion, ["admin", "--endpoint", given.console, ...command], { env });
  const login = { tenant: "acme", user: "ann", password: given.ann.password, device: HOSTILE_NAMES[0] };
  const device = await (await fetch(`${given.s3}/_disk/v1/login`, { method: "POST", body: JSON.stringify(login) })).json();
  await client(device).s3("PUT", "home-ann/file", new Uint8Array(900 * 1024));
  const page = await open(given.ann, "/account");
  const dialog = page.getByRole("dialog");

  await button(page, "New key").click();
  const shown = (name) => dialog.getByRole("group", { name }).locator("code").innerText();
  const key = { access_key: await shown("Access key"), secret_key: await shown("Secret key") };
  await client(key).disk("GET", "disks");
  await inspect(page, "account-new-key");
  await button(page, "Done").click();
  await button(page, `Actions for ${key.access_key}`).click();
  await pick(page.getByRole("menuitem", { name: "Deactivate" }));
  await page.getByText("Inactive").waitFor();
  await assert.rejects(client(key).disk("GET", "disks"), /403/);

  await button(page, "Add authenticator").click();
  const seed = await dialog.locator("code").innerText();
  await inspect(page, "account-authenticator");
  const enter = async (first, next) => {
    await page.getByLabel("First code").fill(first);
    await page.getByLabel("Next code").fill(next);
    await button(page, "Turn on").click();
  };
  await enter("000000", "000000");
  await page.getByText("These codes are not right").waitFor();
  const step = currentStep();
  await enter(oneTimeCode(seed, step - 1).replace(/.../, "$& "), oneTimeCode(seed, step));
  await page.getByText("Two-factor authentication is on").waitFor();
  await button(page, "Done").click(); // the recovery codes

  await button(page, "Change password").click();
  await changePassword(page, given.ann.password, "Battery-staple-9", "Battery-staple-9");
  await page.getByText("Password changed").waitFor();
  await button(page.locator("aside"), "Sign out").click();
  await signIn(page, { ...given.ann, password: "Battery-staple-9" }, oneTimeCode(seed, Math.max(step + 1, currentStep())));
  await page.getByRole("link", { name: "My account" }).click();
  await page.getByText("Password and one-time code").waitFor();
  await page.getByText("900 KiB of 1 MiB").waitFor();
  await page.getByText(key.access_key).waitFor();
  assert.equal(await page.getByText(device.access_key).count(), 0, "a device is not among the keys");
  await inspect(page, "account");

  await button(page.getByRole("row", { name: HOSTILE_NAMES[0] }), "Sign out").click();
  await button(dialog, "Sign out").click();
  await page.getByText("No device is connected").waitFor();
  await assert.rejects(client(device).disk("GET", "disks"), /403/);
  await button(page, "Remove").click();
  await button(dialog, "Remove").click();
  await page.getByText("protected only by its password").waitFor();
  await button(page, `Actions for ${key.access_key}`).click();
  await pick(page.getByRole("menuitem", { name: "Delete" }));
  await button(dialog, "Delete").click();
  await eventually(() => page.getByText(key.access_key).count(), 0);
}

async function passwordEndsDevices() {
  const { tenant, user, password } = given.eve;
  const body = (device) => JSON.stringify({ tenant, user, password, device });
  const login = async (name) => (await fetch(`${given.s3}/_disk/v1/login`, { method: "POST", body: body(name) })).json();
  const devices = [await login("laptop"), await login("desktop")];
  const page = await open(given.eve, "/account");
  await button(page, "Change password").click();
  await page.getByLabel("Also sign out my devices").check();
  await inspect(page, "account-password");
  await changePassword(page, password, "Battery-staple-9", "Battery-staple-9");
  await page.getByText("No device is connected").waitFor();
  for (const device of devices) await assert.rejects(client(device).disk("GET", "disks"), /403/);
}

async function chinesePhone() {
  const options = { language: "zh-CN", dark: true, phone: true };
  await inspect(await open(null, "/", options), "sign-in-phone");
  const page = await open(given.owner, "/account", options);
  await page.getByRole("cell", { name: given.owner.access_key, exact: true }).waitFor();
  await inspect(page, "account-phone");
}

/** A page in a bucket has the same site as the console, so the browser sends the cookie with its requests. */
async function pageInBucket() {
  const { s3 } = client(given.root);
  await s3("PUT", "site");
  await s3("PUT", "site/page", "<h1>A page</h1>", { "content-type": "text/html", "x-amz-acl": "public-read" });
  const page = await open(given.bob, "/account");
  await heading(page, "My account");
  const key = await page.evaluate(() => localStorage.getItem("gabion.session-key"));
  const foreign = await page.context().newPage();
  await foreign.goto(`${given.s3}/site/page`);
  const url = `${given.console}/console/api/session`;
  const tryToSignOut = ([url, key]) =>
    fetch(url, { method: "DELETE", credentials: "include", headers: { "X-Gabion-Console": key } }).then(String, () => "blocked");
  assert.equal(await foreign.evaluate(tryToSignOut, [url, key]), "blocked");
  assert.equal((await page.context().request.get(url)).status(), 403);
  await page.reload();
  await heading(page, "My account");
}

async function endedSession() {
  const page = await open(given.dan, "/account");
  const elsewhere = await open(given.dan, "/account");
  const tab = await page.context().newPage();
  await tab.goto(page.url());
  await button(tab, "Sign out").click();
  await heading(tab, "Sign in");
  await elsewhere.reload();
  await heading(elsewhere, "My account");
  await go(page, "/trash");
  await heading(page, "Sign in");
}

async function plainHttp() {
  const page = await open(null, "/", { base: given.console.replace("127.0.0.1", LAN_HOST) });
  await page.setExtraHTTPHeaders({ "X-Forwarded-For": "192.0.2.7", "X-Forwarded-Proto": "http" }); // a browser elsewhere
  await page.reload();
  await heading(page, "This address is not encrypted");
  await page.getByText("trusted_proxies").waitFor();
  await inspect(page, "needs-tls");
}

await run(root, temporaryPassword, selfService, passwordEndsDevices, chinesePhone, pageInBucket, endedSession, plainHttp);
