// The approval page that Nextcloud's apps open, and their card under Connect a device.
import assert from "node:assert/strict";
import { encode } from "../../web/node_modules/uqr/dist/index.mjs";
import { given, go, HOSTILE_NAMES, inspect, open, run } from "./harness.mjs";

const ANDROID = { "User-Agent": "Mozilla/5.0 (Android) Nextcloud-android/3.33.0" };
const button = (page, name) => page.getByRole("button", { name, exact: true });

async function begin(headers) {
  const { login, poll } = await (await fetch(`${given.s3}/_nc/index.php/login/v2`, { method: "POST", headers })).json();
  const body = new URLSearchParams({ token: poll.token });
  return { login, poll: () => fetch(`${given.s3}/_nc/index.php/login/v2/poll`, { method: "POST", body }) };
}

async function userAt(server, name, password) {
  const headers = { Authorization: `Basic ${btoa(`${name}:${password}`)}` };
  return (await (await fetch(`${server}/ocs/v2.php/cloud/user?format=json`, { headers })).json()).ocs.data;
}

async function approval() {
  const { login, poll } = await begin(ANDROID);
  const page = await open(null, login.replace("#", "?user=ann#"), { phone: true }); // the desktop app adds this query
  await page.getByText("Sign in to connect your device.").waitFor();
  await page.getByLabel("User name").fill(given.ann.user);
  await page.getByLabel("Password").fill(given.ann.password);
  await page.getByLabel("Tenant").fill(given.ann.tenant);
  await page.keyboard.press("Enter");
  await page.getByLabel("Name of the device").fill("Ann's phone");
  assert.deepEqual(await page.locator(".facts dd").allTextContents(), ["Nextcloud (Android)", "127.0.0.1"]);
  assert.equal(await page.getByRole("alert").count(), 0);
  await inspect(page, "app-approval");
  assert.equal((await poll()).status, 404);
  await button(page, "Connect").click();
  await page.getByText("return to the app").waitFor();
  const { server, loginName, appPassword } = await (await poll()).json();
  assert.equal((await userAt(server, loginName, appPassword))["display-name"], "ann");
  await go(page, "/account");
  await page.getByText("Ann's phone").waitFor();

  // "Open in browser" of the desktop app.
  const headers = { Authorization: `Basic ${btoa(`${loginName}:${appPassword}`)}`, "X-NC-WebDAV-Auto-Mkcol": "1", Depth: "0" };
  const file = `${server}/remote.php/webdav/letters/first.txt`;
  assert.equal((await fetch(file, { method: "PUT", headers, body: "Dear reader" })).status, 201);
  const body = '<propfind xmlns="DAV:"><prop><privatelink xmlns="http://owncloud.org/ns"/></prop></propfind>';
  const listed = await (await fetch(file, { method: "PROPFIND", headers, body })).text();
  await page.goto(listed.match(/<oc:privatelink>(.*?)</)[1].replaceAll("&amp;", "&"));
  await page.getByText("Dear reader").waitFor();
}

async function somebodyElsesLink() {
  const { login } = await begin({ "User-Agent": HOSTILE_NAMES[0], "X-Forwarded-For": "192.0.2.7", "X-Forwarded-Proto": "https" });
  const page = await open(given.ann, login);
  await page.getByRole("alert").getByText("This browser has another address: 127.0.0.1").waitFor();
  assert.deepEqual(await page.locator(".facts dd").allTextContents(), [HOSTILE_NAMES[0], "192.0.2.7"]);
  await inspect(page, "app-approval-elsewhere");
  const chinese = await open(given.ann, login, { language: "zh-CN", phone: true });
  await chinese.getByText("此浏览器的地址不同").waitFor();
  await inspect(chinese, "app-approval-chinese");
  await page.goto(login.slice(0, -2));
  await page.getByText("This link has expired or is incomplete.").waitFor();
  assert.equal(await button(page, "Connect").count(), 0);
}

async function qrCode() {
  const page = await open(given.ann, "/connect?system=iOS");
  const server = `${given.s3}/_nc`;
  await page.getByText(server).waitFor();
  await inspect(page, "connect-nextcloud");
  const created = page.waitForResponse(/\/api\/devices$/);
  await button(page, "Show a QR code").click();
  const { user_id, access_key, secret_key } = await (await created).json();
  const password = `gabion-app-${access_key}-${secret_key}`;
  const { data } = encode(`nc://login/user:${user_id}&password:${password}&server:${server}`, { border: 4 });
  const drawn = await page.getByRole("img", { name: "QR code for Nextcloud’s app" }).locator("path").getAttribute("d");
  assert.deepEqual(
    drawn.match(/\d+ \d+/g),
    data.flatMap((row, y) => row.flatMap((isDark, x) => (isDark ? [`${x} ${y}`] : []))),
  );
  assert.equal((await userAt(server, user_id, password)).id, user_id);
  await inspect(page, "connect-nextcloud-code");
}

await run(approval, somebodyElsesLink, qrCode);
