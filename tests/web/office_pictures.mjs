// Makes the screenshots of docs/guide/files.md and sharing.md. See office_year.py.
import { execFileSync } from "node:child_process";
import { act, dialog, entry, see } from "./files_support.mjs";
import { given, go, open, run } from "./harness.mjs";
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

await run(pictures);
