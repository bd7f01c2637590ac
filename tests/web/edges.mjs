import { given, inspect, open, run } from "./harness.mjs";
import { choose, submit } from "./cluster_support.mjs";

async function showAndRemove() {
  const page = await open(given.root, "/cluster/edges");
  await page.getByRole("row", { name: /^paris.*75%.*1(\.0+)?\sMiB.*3(\.0+)?\sMiB/ }).waitFor();
  await page.getByRole("row", { name: /^lyon default:gone Deleted/ }).waitFor();
  await inspect(page, "edges");
  await inspect(await open(given.root, "/cluster/edges", { language: "zh-CN", phone: true }), "edges-zh-phone");
  for (const name of ["paris", "lyon"]) {
    await choose(page, name, "Remove");
    await submit(page, "Remove");
  }
  await page.getByText("No edge caches").waitFor();
}

await run(showAndRemove);
