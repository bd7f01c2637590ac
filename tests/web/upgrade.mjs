import assert from "node:assert/strict";
import { button, choose, dialogOf, submit } from "./cluster_support.mjs";
import { given, inspect, open, run } from "./harness.mjs";

async function blockedByANode() {
  const page = await open(given.root, "/cluster/upgrade");
  await page.getByText("n3 does not answer").waitFor();
  assert.equal(await button(page, "Finish the upgrade").count(), 0);
  await inspect(page, "cluster-upgrade-blocked");
  await choose(page, "n2", "Check before stopping");
  await dialogOf(page).getByRole("alert").waitFor();
}

async function finished() {
  const page = await open(given.root, "/cluster/upgrade");
  await button(page, "Finish the upgrade").click();
  await page.getByText("you cannot go back").waitFor();
  await inspect(page, "cluster-upgrade-finish");
  await submit(page, "Finish the upgrade");
  await page.getByText("No upgrade is in progress").waitFor();
}

await run(given.complete ? finished : blockedByANode);
