// Transfers, links and the addresses for other programs, wherever the page is published.
import assert from "node:assert/strict";
import { act, button, choose, dialog, diskOf, downloaded, drop, entry, localFiles, see, submit } from "./files_support.mjs";
import { given, go, inspect, open, run } from "./harness.mjs";

const team = diskOf(given.root, "team");

/** Uploads, downloads and shares a file. The page's requests for the content, and the link, must go to `origin`. */
async function use(name, base, origin) {
  const page = await open(null, `${base}/console/#/disks/team`);
  await page.getByLabel("User name").fill(given.root.access_key);
  await page.getByLabel("Password", { exact: true }).fill(given.root.secret_key);
  await button(page, "Sign in").click();
  const content = "<script>alert(1)</script>".repeat(300_000);
  const upload = page.waitForRequest((request) => request.method() === "PUT" && request.url().includes("X-Amz-Gabion-Origin"));
  await entry(page, "first.txt").waitFor();
  await drop(page, localFiles({ [`${name}.html`]: content }));
  assert.equal(new URL((await upload).url()).origin, origin);
  await entry(page, `${name}.html`).waitFor();
  assert.ok((await team.text(`${name}.html`)) === content);
  assert.equal((await downloaded(page, () => act(page, `${name}.html`, "Download"))).bytes.length, content.length);

  await act(page, `${name}.html`, "Share");
  await button(page, "New public link").click();
  await button(page, "Create link").click();
  await button(page, "Copy link and code").waitFor();
  const [url, code] = await dialog(page).locator("code").allTextContents();
  assert.equal(new URL(url).origin, origin);
  await submit(page, "Done");
  const visitor = await open(null, url);
  await visitor.getByLabel("Access code").fill(code);
  await button(visitor, "Open").click();
  assert.equal((await downloaded(visitor, () => button(visitor, "Download").first().click())).bytes.length, content.length);
  await go(page, "/connect?system=Linux");
  return page;
}

async function asksOnce(page) {
  await page.getByLabel("Address of the S3 port").fill(" http://nas.test:9010/ ");
  await page.reload();
  await see(page, "gabion-sync login http://nas.test:9010 --browser");
  await inspect(page, "connect-asked");
}

async function onlyTheConsoleIsMapped() {
  const page = await use("beside", given.beside, given.s3);
  await see(page, `gabion-sync login ${given.s3} --browser`);
}

async function anotherServerHasThePort() {
  await asksOnce(await use("mapped", given.mapped, given.mapped));
}

async function behindTlsProxy() {
  await asksOnce(await use("proxied", given.proxied, given.proxied));
}

async function aWrongSettingIsNamed() {
  const page = await open(given.root, "/disks/team", { base: given.wrongly_set });
  await choose(page, "Actions for this folder", "Share");
  await button(page, "New public link").click();
  await button(page, "Create link").click();
  await see(dialog(page), "the link may not work");
}

await team.put({ "first.txt": "" });
await run(onlyTheConsoleIsMapped, anotherServerHasThePort, behindTlsProxy, aWrongSettingIsNamed);
