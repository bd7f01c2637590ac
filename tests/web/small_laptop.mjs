import { writeFileSync } from "node:fs";
import { button } from "./files_support.mjs";
import { given, open, run } from "./harness.mjs";

/** Notes the address that the page tells her to enter in the sync client. */
async function fromInvitationToAddress() {
  const page = await open(null, given.invitation);
  await page.getByLabel("New password", { exact: true }).fill(given.password);
  await page.getByLabel("New password again").fill(given.password);
  await button(page, "Set password and sign in").click();
  await page.getByRole("link", { name: "Connect a device" }).first().click();
  await page.getByRole("link", { name: "Linux", exact: true }).click();
  writeFileSync(given.note, await page.locator(".copyable code").first().innerText());
}

await run(fromInvitationToAddress);
