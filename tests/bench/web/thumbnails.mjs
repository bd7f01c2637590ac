// What the browser transfers for a grid of photos. thumbnails.py starts it.
import { button } from "../../web/files_support.mjs";
import { eventually, given, open, run } from "../../web/harness.mjs";

async function report(page, visit) {
  await page.setViewportSize({ width: 1920, height: 1600 });
  await eventually(() => page.locator(".thumbnail img").count(), given.count);
  const entries = await page.evaluate(() => performance.getEntries().map((entry) => entry.toJSON()));
  const bytesOf = (some) => some.reduce((sum, { transferSize = 0 }) => sum + transferSize, 0);
  const thumbnails = entries.filter(({ name }) => name.includes("/thumbnail?"));
  console.log(`${visit} visit: ${bytesOf(thumbnails)} bytes of thumbnails, ${bytesOf(entries)} bytes in all`);
}

await run(async function grid() {
  const page = await open(given.root, "/disks/photos");
  await page.setViewportSize({ width: 1920, height: 1600 });
  await button(page, "Show as a grid").click();
  await report(page, "first");
  const tab = await page.context().newPage();
  await tab.goto(page.url());
  await report(tab, "second");
});
