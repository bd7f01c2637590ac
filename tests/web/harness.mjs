// What the browser tests share. tests/support/browser.py starts a script; web/README.md lists the variables for debugging.
import assert from "node:assert/strict";
import { webcrypto } from "node:crypto";
import { appendFileSync, mkdirSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { stripVTControlCharacters } from "node:util";
import { AwsClient } from "aws4fetch";
import axe from "axe-core";
import { chromium, firefox } from "playwright-core";

globalThis.crypto ??= webcrypto; // aws4fetch needs it, and Node.js 18 lacks the global

/** `console` and `s3` (base URLs), `root` (a key), `gabion` (the binary), `directory`, and what the Python script added. */
export const given = JSON.parse(process.env.GABION_GIVEN);

/** Names that must appear as text. None has a slash, so they are also valid file names. */
export const HOSTILE_NAMES = [
  "<img src=x onerror=alert(1)>",
  `"'><svg onload=alert(1)>`,
  "100% a+b &amp; #c?d=e",
  "{count}|$& 文件 😀",
];

/** A host name that the browser resolves to 127.0.0.1. Pages from it are not a secure context, as in a LAN. */
export const LAN_HOST = "nas.test";

const WAIT_MS = 1000 * Number(process.env.GABION_WEB_WAIT ?? 30);
const DESKTOP = { width: 1280, height: 800 };
const PHONE = { width: 375, height: 740 };
const { GABION_WEB_BUNDLE: bundle, GABION_WEB_SCREENSHOTS: screenshots, GABION_WEB_ONLY: only } = process.env;

let browser;
let problems = [];

/** Answers with the scripts and styles of a local bundle in place of those in the server. */
function serveBundle(context) {
  const local = readdirSync(join(bundle, "assets"));
  const withoutHash = (name) => name.replace(/^(app|link)-\w+/, "$1");
  return context.route(/\/(console|_s)\/assets\//, (route) => {
    const name = local.find((one) => withoutHash(one) === withoutHash(basename(route.request().url())));
    return name ? route.fulfill({ path: join(bundle, "assets", name) }) : route.continue();
  });
}

/**
 * A page in a browser profile of its own. `who` is a person or a key to sign in with, or null. `route` is like "/tenant/users",
 * or a whole URL. Options: `language` ("zh-CN"), `dark`, `phone`, and `base` in place of the admin port.
 * An uncaught error, an alert or a violation of the Content-Security-Policy fails the test, unless it is `expected`.
 */
export async function open(
  who,
  route = "/",
  { language = "en-US", dark = false, phone = false, base = given.console, expected } = {},
) {
  const context = await browser.newContext({
    locale: language,
    colorScheme: dark ? "dark" : "light",
    viewport: phone ? PHONE : DESKTOP,
    hasTouch: phone,
    reducedMotion: "reduce",
    timezoneId: "UTC",
    ignoreHTTPSErrors: true,
  });
  context.setDefaultTimeout(WAIT_MS);
  const report = (text) => expected?.test(text) || problems.push(text);
  context.on("weberror", (error) => report(`uncaught: ${error.error().stack}`));
  // A refused download ends in a frame, whose error page forbids being framed.
  const isViolation = (text) => /Content.Security.Policy/.test(text) && !text.includes("frame-ancestors");
  context.on("console", (message) => isViolation(message.text()) && report(message.text()));
  context.on("dialog", (dialog) => {
    if (dialog.type() !== "beforeunload") problems.push(`a script showed a dialog: ${dialog.message()}`);
    dialog.accept().catch(() => {}); // the page may be closed already
  });
  if (bundle) await serveBundle(context);
  if (who) {
    const { tenant, user, password, access_key, secret_key } = who;
    const data = password ? { tenant, user, password, code: "" } : { access_key, secret_key };
    const reply = await context.request.post(`${base}/console/api/session`, { headers: { "X-Gabion-Console": "none" }, data });
    assert.ok(reply.ok(), `signing in: ${await reply.text()}`);
    const remember = ([origin, key]) => {
      if (location.origin !== origin || localStorage.getItem("signed-in-once")) return;
      localStorage.setItem("signed-in-once", "yes");
      localStorage.setItem("gabion.session-key", key);
    };
    await context.addInitScript(remember, [base, (await reply.json()).key]);
  }
  const page = await context.newPage();
  await page.goto(route.startsWith("http") ? route : `${base}/console/#${route}`);
  return page;
}

/** Goes to another route without loading the page again. */
export const go = (page, route) => page.evaluate((hash) => void (location.hash = hash), route);

/** Clicks a menu item and waits until its action has begun. The menu starts it from a timer, which a reload would drop. */
export async function pick(item) {
  await item.click();
  await item.page().evaluate(() => new Promise((resolve) => setTimeout(resolve)));
}

/** Waits until `read` returns `expected` (compared deeply). */
export async function eventually(read, expected = true) {
  const end = Date.now() + WAIT_MS;
  for (;;) {
    try {
      return assert.deepEqual(await read(), expected);
    } catch (error) {
      if (Date.now() > end) throw error;
    }
    await sleep(50);
  }
}

/**
 * Checks what the page shows once nothing is loading: axe has no serious finding, and nothing is wider than the window.
 * Saves a screenshot as `name` if they are asked for.
 */
export async function inspect(page, name) {
  await page.waitForFunction(() => document.querySelector("h1") && !document.querySelector(".loading"));
  // In Firefox, a screenshot adds a style sheet, which violates the policy.
  if (screenshots && !given.firefox) {
    mkdirSync(screenshots, { recursive: true });
    await page.screenshot({ path: join(screenshots, `${name}.png`) });
  }
  if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(axe.source);
  const findings = await page.evaluate(async () => {
    const { violations } = await window.axe.run({ resultTypes: ["violations"], iframes: false, preload: false });
    const tooWide = [...document.querySelectorAll("html, main, dialog > .stack")].filter(
      (one) => one.scrollWidth > one.clientWidth,
    );
    return [
      ...violations
        .filter(({ impact }) => impact === "serious" || impact === "critical")
        .map(({ id, nodes }) => `${id}: ${nodes[0].html} ${nodes[0].failureSummary}`),
      ...tooWide.map((one) => `${one.localName} scrolls sideways`),
    ];
  });
  assert.deepEqual(findings, [], name);
}

/** Signed requests to the S3 port. `disk` calls the disk API and returns its JSON; `s3` returns a successful Response. */
export function client({ access_key, secret_key }, endpoint = given.s3) {
  const aws = new AwsClient({
    accessKeyId: access_key,
    secretAccessKey: secret_key,
    service: "s3",
    region: "us-east-1",
    retries: 3,
  });
  const s3 = async (method, path, body, headers) => {
    const response = await aws.fetch(`${endpoint}/${path}`, { method, body, headers });
    if (!response.ok) assert.fail(`${method} ${path}: ${response.status} ${await response.text()}`);
    return response;
  };
  const disk = async (method, path, body) => (await s3(method, `_disk/v1/${path}`, body && JSON.stringify(body))).json();
  return { s3, disk };
}

function launchChromium() {
  const args = ["--disable-gpu", "--disable-quic", "--no-proxy-server", `--host-resolver-rules=MAP ${LAN_HOST} 127.0.0.1`];
  // A context's ignoreHTTPSErrors does not cover service workers.
  return chromium.launch({ executablePath: given.chromium, args: [...args, "--ignore-certificate-errors"] });
}

/** This channel drives an unpatched Firefox, over WebDriver BiDi. It resolves no name but the test's. */
function launchFirefox() {
  const firefoxUserPrefs = { "network.dns.localDomains": LAN_HOST, "network.dns.disabled": true, "network.proxy.type": 0 };
  return firefox.launch({ channel: "moz-firefox", executablePath: given.firefox, firefoxUserPrefs });
}

/** Adds the step and the message to the line with which the Python script fails. */
function noteFailure(name, error) {
  const [stack] = String(error.stack).split("at async run ");
  const steps = stack.match(/(?<=\/tests\/[\w/]+\/)(?!harness)\w+\.mjs:\d+/g) ?? [];
  const message = stripVTControlCharacters(error.message ?? String(error)).replace(/\s+/g, " ");
  appendFileSync(given.failures, `${[name, ...steps.reverse()].join(" > ")}: ${message.slice(0, 300).trim()}\n`);
}

process.on("uncaughtExceptionMonitor", (error) => noteFailure("uncaught", error));

/** Runs the functions in order, each with new pages, and sets the exit status. A failure leaves screenshots in `directory`. */
export async function run(...cases) {
  browser = await (given.firefox ? launchFirefox() : launchChromium());
  for (const test of cases.filter(({ name }) => !only || new RegExp(only).test(name))) {
    const start = Date.now();
    problems = [];
    try {
      await test();
      assert.deepEqual(problems, []);
      console.log(`${test.name}: ${Date.now() - start} ms`);
    } catch (error) {
      process.exitCode = 1;
      noteFailure(test.name, error);
      console.log(`${test.name} FAILED: ${error.stack}\n${problems.join("\n")}`);
      for (const [index, page] of browser
        .contexts()
        .flatMap((context) => context.pages())
        .entries()) {
        const path = join(given.directory, `${test.name}-${index}.png`);
        await page.screenshot({ path }).then(() => console.log(`screenshot: ${path}`), console.log);
      }
    }
    await Promise.all(browser.contexts().map((context) => context.close()));
  }
  await browser.close();
}
