// Makes the screenshots in docs/images. See office_year.py.
import { execFileSync } from "node:child_process";
import { act, button, dialog, entry, see, widthOf } from "./files_support.mjs";
import { eventually, given, go, open, run } from "./harness.mjs";
import { join, sendThrough } from "./office_support.mjs";

/** With a palette, each has a few kilobytes. */
async function save(element, name) {
  await element.page().mouse.move(0, 0);
  const input = await element.screenshot();
  execFileSync("vips", ["copy", "stdin", `${given.images}/${name}.png[palette,dither=0,compression=9,strip]`], { input });
}

async function pictures() {
  const [home] = [await join(given.ann), await join(given.gus), await join(given.wei)];
  const text = "x".repeat(48_000);
  await home.put({ "Clients/Acme/offer.pdf": text, "Invoices/": "", "Price list.pdf": text, "notes.md": "# Notes" });
  await home.put({ "Fair/Booth/plan.pdf": text, "Fair/budget.xlsx": text, "Fair/visitors.csv": text });
  await home.call("POST", "operations", {
    operations: [{ op: "delete", node: (await home.entry("Fair")).id, if_revision: "*", recursive: true }],
  });
  await home.call("PUT", "members", { path: "Clients", group: "sales", role: "editor" });
  await home.call("PUT", "members", { path: "Clients/Acme", user: "wei", role: "reader" });
  for (const path of ["Clients/Acme", "Price list.pdf"])
    await home.call("POST", "links", { path, access: "download", code: "tulip-42" });
  await sendThrough((await home.call("POST", "links", { path: "Invoices", access: "upload" })).url, "invoice.pdf");

  const page = await open(given.ann, "/files");
  await page.setViewportSize({ width: 960, height: 430 });
  await see(entry(page, "Invoices"), "New");
  await save(page.locator("main"), "marks");
  await go(page, "/trash");
  await page.getByText("Fair", { exact: true }).click();
  await entry(page, "budget.xlsx").getByRole("checkbox").click();
  await save(page.locator("main"), "trash");
  await page.setViewportSize({ width: 960, height: 900 });
  await go(page, "/files?path=Clients/");
  await act(page, "Acme", "Share");
  await see(page, "Who has access");
  await save(dialog(page), "share");
}

/** A drawing of mountains that stands in for a photo. */
function landscape(number) {
  const hue = 150 + ((number * 47) % 130);
  const ridges = [0, 1, 2, 3].map((row) => {
    const peaks = [0, 1, 2, 3, 4, 5, 6].map((x) => `${x * 120},${230 + row * 50 + 35 * Math.sin((x + number) ** 2 + row * 2)}`);
    return `<polygon points="0,480 ${peaks.join(" ")} 720,480" fill="hsl(${hue},35%,${68 - row * 15}%)"/>`;
  });
  const sky = `<rect width="720" height="480" fill="hsl(${hue + 15},65%,82%)"/>`;
  const sun = `<circle cx="${190 + ((number * 130) % 340)}" cy="140" r="28" fill="ivory"/>`;
  const input = `<svg xmlns="http://www.w3.org/2000/svg" width="720" height="480">${sky}${sun}${ridges.join("")}</svg>`;
  return execFileSync("vips", ["copy", "stdin", ".jpg[Q=95]"], { input });
}

async function photos() {
  const home = await join(given.ann);
  const names = [
    "Dawn",
    "Descent",
    "First snow",
    "Glacier lake",
    "High pass",
    "Larch valley",
    "North ridge",
    "Summit",
    "The hut",
  ];
  await home.put({ "Trips/Alps/Day 1/": "", "Trips/Alps/Day 2/": "", "Trips/Alps/Packing list.md": "# Packing list" });
  for (const [number, name] of names.entries()) await home.write(`Trips/Alps/${name}.jpg`, landscape(number));
  const page = await open(given.ann, "/files?path=Trips/Alps/");
  await button(page, "Show as a grid").click();
  for (const name of names) await eventually(async () => (await widthOf(entry(page, `${name}.jpg`).locator("img"))) > 0);
  await entry(page, "Glacier lake.jpg").click({ modifiers: ["Control"], position: { x: 3, y: 80 } });
  await see(page, "1 selected");
  await save(page.locator("body"), "files");
}

async function health() {
  const page = await open(given.root, "/cluster", { dark: true });
  await see(page, "The cluster is healthy");
  await save(page.locator("body"), "health");
  await page.emulateMedia({ colorScheme: "light" });
  await go(page, "/setup");
  await see(page, "Your own account");
  await save(page.locator("body"), "first-steps");
}

await run(pictures, photos, health);
