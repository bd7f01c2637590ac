import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { diskOf, drop, localFiles, see } from "./files_support.mjs";
import { client, given, open, run } from "./harness.mjs";

const BYTES_PER_SECOND = 125_000;
const FILM = randomBytes(8 << 20);

/** Counts the bytes of the requests that are under way together. Unlike their duration, that does not depend on the machine. */
function watchRequests() {
  const { send } = XMLHttpRequest.prototype;
  let inFlight = 0;
  XMLHttpRequest.prototype.send = function (body) {
    window.mostInFlight = Math.max(window.mostInFlight ?? 0, (inFlight += body.size));
    this.addEventListener("load", () => (inFlight -= body.size));
    send.call(this, body);
  };
}

async function upload(page) {
  const devtools = await page.context().newCDPSession(page);
  await devtools.send("Network.enable");
  await devtools.send("Network.emulateNetworkConditions", {
    offline: false,
    latency: 20,
    downloadThroughput: -1,
    uploadThroughput: BYTES_PER_SECOND,
  });
  await page.evaluate(watchRequests);
  await drop(page, localFiles({ a: randomBytes(250_000), b: randomBytes(250_000), c: randomBytes(250_000) }));
  await see(page, /0 of 3 done[1-9]/);
  await see(page, "3 uploads finished");
  await drop(page, localFiles({ film: FILM }));
  await page.getByText("1 upload finished").waitFor({ timeout: 240_000 });
  const seconds = (await page.evaluate(() => window.mostInFlight)) / BYTES_PER_SECOND;
  assert.ok(seconds < 50, `the requests in flight needed ${seconds} s`);
}

await run(async function slowLine() {
  await client(given.root).disk("POST", "disks", { name: "team" });
  const team = diskOf(given.root, "team");
  await team.put({ "Inbox/": "" });
  const { url } = await team.call("POST", "links", { path: "Inbox", access: "upload" });
  await Promise.all([await open(given.root, "/disks/team"), await open(null, url)].map(upload));
  for (const path of ["film", "Inbox/film"]) assert.ok((await team.read(path)).equals(FILM), path);
});
