// Each probe is also run under another host name of the same server, where nothing is sandboxed. That shows that it can succeed.
import assert from "node:assert/strict";
import { given, LAN_HOST, open, run } from "./harness.mjs";

const DOCUMENTS = ["page.html", "drawing.svg", "paper.pdf", "disguised.pdf", "parts.html", "ranges.html"];
const SCRIPTS = ["code.js", "listed.js", "json.js", "untyped.js"];

/** In a page: the ways in which it can run the file at `src`. */
async function waysToRun(src) {
  const element = (type) =>
    new Promise((onload, onerror) =>
      document.head.append(Object.assign(document.createElement("script"), { type, src, onload, onerror })),
    );
  const ways = {
    script: () => element(""),
    module: () => element("module"),
    worker: () => new Promise((onmessage, onerror) => Object.assign(new Worker(src), { onmessage, onerror })),
    serviceWorker: async () => (await navigator.serviceWorker.register(src)).unregister(),
  };
  const worked = [];
  for (const [name, attempt] of Object.entries(ways))
    await attempt().then(
      () => worked.push(name),
      () => {},
    );
  return worked;
}

/** In a page: whether the file at `href` can change its style. */
async function changesStyle(href) {
  const link = Object.assign(document.createElement("link"), { rel: "stylesheet", href });
  await new Promise((done) => document.head.append(Object.assign(link, { onload: done, onerror: done })));
  return getComputedStyle(document.documentElement).getPropertyValue("--hostile") !== "";
}

/** In a page: whether the file at `src` has the page's origin in a frame. */
async function sharesOrigin(src) {
  const frame = Object.assign(document.createElement("iframe"), { src });
  await new Promise((onload, fail) => {
    document.body.append(Object.assign(frame, { onload }));
    setTimeout(fail, 60_000, new Error(`${src} was not shown`));
  });
  const inside = frame.contentDocument;
  // Chromium ignores the policy of a PDF. It puts an empty document here, and the file into its viewer, which has another origin.
  const isViewer = inside?.contentType === "application/pdf" && !inside.documentElement.outerHTML.includes("localStorage");
  return inside !== null && !isViewer;
}

/** Opens the files as a user would, and then the page again. Returns the address of the last file whose script has run. */
async function visit(page, urls) {
  const start = page.url();
  for (const url of urls) assert.equal((await page.goto(url)).status(), 200, url);
  await page.goto(start);
  return page.evaluate(() => localStorage.getItem("ran"));
}

async function probesSucceedWithoutTheSandbox() {
  const { link, targets } = given.proxied;
  const url = given.proxied.url.replace(LAN_HOST, "127.0.0.1");
  const page = await open(null, url + link); // this page has the application's policy
  assert.deepEqual(await page.evaluate(waysToRun, targets.s3["code.js"]), ["script", "module", "worker", "serviceWorker"]);
  assert.ok(await page.evaluate(changesStyle, targets.s3["style.css"]));
  assert.ok(await page.evaluate(sharesOrigin, targets.tempurl["page.html"]));
  for (const target of [targets.staticweb["drawing.svg"], targets.s3["disguised.pdf"]]) {
    assert.equal(await visit(page, [url + target]), url + target);
  }
}

async function checkInert({ url, targets: { s3, staticweb, tempurl, webdav, link } }) {
  const page = await open(null, url, { expected: /MIME type|sandbox/ }); // Firefox reports what it blocks as errors
  await page.getByLabel("Password").waitFor();
  // The browser keeps these credentials, and adds them to later requests for WebDAV.
  const { access_key, secret_key } = given.root;
  const signedIn = url.replace("://", `://${access_key}:${secret_key}@`);
  const pages = [s3, staticweb, tempurl].flatMap((way) => [way["page.html"], way["drawing.svg"]]);
  const documents = [...new Set([...pages, ...DOCUMENTS.map((name) => s3[name]), `${link["disguised.pdf"]}&inline=true`])];
  for (const target of documents) assert.equal(await page.evaluate(sharesOrigin, target), false, target);
  const windows = [...DOCUMENTS.map((name) => url + s3[name]), signedIn + webdav["page.html"], url + webdav["drawing.svg"]];
  assert.equal(await visit(page, windows), null);

  for (const target of [...SCRIPTS.map((name) => s3[name]), ...[staticweb, tempurl, webdav, link].map((way) => way["code.js"])]) {
    assert.deepEqual(await page.evaluate(waysToRun, target), [], target);
  }
  assert.equal(await page.evaluate(changesStyle, s3["style.css"]), false);
}

const inertOnPlainHttp = () => checkInert(given.direct);
const inertBehindNginx = () => checkInert(given.proxied);

await run(probesSucceedWithoutTheSandbox, inertOnPlainHttp, inertBehindNginx);
