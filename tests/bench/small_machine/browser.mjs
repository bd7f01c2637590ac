// A user signs in, uploads photos and looks at them in the grid. benchmark.py starts it.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { button, drop } from "../../web/files_support.mjs";
import { given, open, run } from "../../web/harness.mjs";

const SLOW_MACHINE_MS = 600_000;

await run(async function photos() {
  const files = readdirSync(given.photos).map((name) => join(given.photos, name));
  const page = await open(given.user, `/disks/${given.disk}?path=photos`);
  await page.setViewportSize({ width: 1920, height: 1600 });
  await button(page, "Show as a grid").click();
  await drop(page, files);
  const last = page.locator(".thumbnail img").nth(files.length - 1);
  await last.waitFor({ timeout: SLOW_MACHINE_MS });
});
