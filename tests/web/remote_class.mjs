import { given, inspect, open, run } from "./harness.mjs";

async function showPlace() {
  for (const [name, path] of Object.entries({ classes: "/cluster/classes", capacity: "/cluster" })) {
    const page = await open(given.root, path);
    await page.getByRole("cell", { name: /(?=.*far\/cold).*3(\.0+)?\sMiB/ }).waitFor();
    await inspect(page, `remote-${name}`);
  }
  await inspect(await open(given.root, "/cluster/classes", { language: "zh-CN", phone: true }), "remote-classes-zh-phone");
}

await run(showPlace);
