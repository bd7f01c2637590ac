import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { appendFileSync } from "node:fs";
import { button, diskOf, drop, localFiles, see } from "../../web/files_support.mjs";
import { client, given, go, open, run } from "../../web/harness.mjs";

const { root, mebibytes, rounds, small, entries } = given;
const { s3, disk } = client(root);

async function seconds(work) {
  const start = performance.now();
  await work();
  return (performance.now() - start) / 1000;
}

const median = (values) => [...values].sort((a, b) => a - b)[values.length >> 1];

async function openPatiently(route) {
  const page = await open(root, route);
  page.setDefaultTimeout(600_000);
  await see(page, "This folder is empty");
  return page;
}

async function upload(page, files) {
  await drop(page, files);
  await page.waitForFunction(() => /finished/.test(document.querySelector(".tray strong")?.textContent), null, { polling: 20 });
}

// Into a plain bucket, which does not deduplicate the repeated content.
async function largeFile() {
  const [file] = localFiles({ "large.bin": "" });
  for (let written = 0; written < mebibytes; written++) appendFileSync(file, randomBytes(1 << 20));
  await s3("PUT", "plain");
  const env = {
    HOME: given.directory,
    AWS_ENDPOINT_URL: given.s3,
    AWS_ACCESS_KEY_ID: root.access_key,
    AWS_SECRET_ACCESS_KEY: root.secret_key,
    AWS_DEFAULT_REGION: "us-east-1",
    AWS_EC2_METADATA_DISABLED: "true",
  };
  const rates = { cli: [], browser: [] };
  for (let round = 0; round < rounds; round++) {
    const command = ["--endpoint-url", given.s3, "s3", "cp", "--quiet", file, `s3://plain/cli-${round}`];
    rates.cli.push(mebibytes / (await seconds(() => execFileSync("/usr/bin/aws", command, { env }))));
    const page = await openPatiently(`/buckets/plain?path=${round}/`);
    rates.browser.push(mebibytes / (await seconds(() => upload(page, [file]))));
    await page.context().close();
  }
  for (const [name, values] of Object.entries(rates)) console.log(`${name}: ${values.map(Math.round).join(", ")} MiB/s`);
  console.log(`the browser's median is ${Math.round((100 * median(rates.browser)) / median(rates.cli))}% of the CLI's`);
}

async function smallFiles() {
  await disk("POST", "disks", { name: "small" });
  const paths = Array.from({ length: small }, (_, index) => `top/${index % 100}/${index}`);
  const files = localFiles(Object.fromEntries(paths.map((path) => [path, randomBytes(1024)])));
  const page = await openPatiently("/disks/small");
  console.log(`${small} files of 1 KiB: ${Math.round(small / (await seconds(() => upload(page, files))))} per second`);
}

async function largeFolder() {
  await disk("POST", "disks", { name: "large" });
  const page = await openPatiently("/disks/large");
  await go(page, "/disks");
  for (let first = 0; first < entries; first += 1000) {
    const names = Array.from({ length: Math.min(1000, entries - first) }, (_, index) => `photo ${first + index}.txt`);
    await diskOf(root, "large").put(Object.fromEntries(names.map((name) => [name, name])));
  }
  const start = performance.now();
  const since = () => `${((performance.now() - start) / 1000).toFixed(2)} s`;
  await go(page, "/disks/large");
  await page.locator(".entry").first().waitFor();
  console.log(`first rows after ${since()}`);
  await page.locator(".file-list > footer .spinner").waitFor({ state: "detached" });
  console.log(`${await page.locator(".file-list > footer").textContent()} after ${since()}`);

  const scroll = async () => {
    const frames = [];
    for (let frame = 0, last = await new Promise(requestAnimationFrame); frame < 200; frame++) {
      document.querySelector(".entries").scrollBy(0, 150);
      const now = await new Promise(requestAnimationFrame);
      frames.push(now - last);
      last = now;
    }
    return frames;
  };
  const frames = await page.evaluate(scroll);
  console.log(`scrolling: median frame ${median(frames).toFixed(1)} ms, longest ${Math.max(...frames).toFixed(1)} ms`);
  console.log(`sorting by size: ${(await seconds(() => button(page, "Size").click())).toFixed(2)} s`);
}

await run(largeFile, smallFiles, largeFolder);
