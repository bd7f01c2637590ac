import { diskOf, homeOf } from "../../web/files_support.mjs";
import { client, given, go, open, run } from "../../web/harness.mjs";

const ROUNDS = 5;

async function fill(disk) {
  await disk.put(Object.fromEntries(Array.from({ length: 205 }, (_, index) => [`Work/file ${index}.txt`, "x"])));
  const { entries } = await disk.call("GET", "children?path=Work&limit=5");
  await disk.call("POST", "operations", { operations: entries.map(({ id }) => ({ op: "delete", node: id, if_revision: "*" })) });
  await disk.call("PUT", "favorites?path=Work");
  await disk.call("POST", "links", { path: "Work", access: "view" });
}

/** In the page: the milliseconds from a change of the address until the whole list is painted. */
async function timeOf(route) {
  const start = performance.now();
  location.hash = route;
  do await new Promise(requestAnimationFrame);
  while (!document.querySelector(".entry, tbody tr") || document.querySelector("main .spinner"));
  await new Promise((resolve) => setTimeout(resolve));
  return performance.now() - start;
}

await run(async function overviews() {
  for (const who of [given.one, given.fifty]) await fill(await homeOf(who));
  for (let number = 2; number <= 50; number++) {
    await client(given.fifty).disk("POST", "disks", { name: `team-${number}` });
    await fill(diskOf(given.fifty, `team-${number}`));
  }
  const pages = [await open(given.one), await open(given.fifty)];
  for (const latency of [0, 20]) {
    for (const page of pages) {
      const devtools = await page.context().newCDPSession(page);
      await devtools.send("Network.enable");
      if (latency)
        await devtools.send("Network.emulateNetworkConditions", {
          offline: false,
          latency,
          downloadThroughput: -1,
          uploadThroughput: -1,
        });
    }
    for (const route of ["/trash", "/search?q=work 177", "/recent", "/favorites", "/links"]) {
      const times = [[], []];
      for (let round = 0; round < ROUNDS; round++) {
        for (const [index, page] of pages.entries()) {
          await go(page, "/nowhere");
          await page.getByText("404").waitFor();
          times[index].push(await page.evaluate(timeOf, route));
        }
      }
      const [one, fifty] = times.map((all) => Math.round(all.sort((a, b) => a - b)[ROUNDS >> 1]));
      console.log(
        `${route}, ${latency} ms away: ${one} ms with one disk, ${fifty} ms with 50: ${(fifty / one).toFixed(1)} times`,
      );
    }
  }
});
