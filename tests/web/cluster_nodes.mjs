import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { client, eventually, given, go, inspect, open, run } from "./harness.mjs";
import { adminJson, applyPlan, button, choose, commandIn, inspectPages, shell, submit } from "./cluster_support.mjs";

const { s3 } = client(given.root);
const victim = given.victim.name;
const [tool, ...toolOptions] = given.tool;
const kill = (...processes) => execFileSync(tool, ["kill", ...toolOptions, ...processes]);
const idle = () => eventually(async () => (await adminJson("cluster status")).jobs, []);
const tile = (page, text) => page.locator(".cluster-drive").filter({ hasText: text });

async function healthy() {
  await idle();
  const page = await open(given.root, "/cluster");
  await page.getByText("The cluster is healthy").waitFor();
  await page.getByText("Every object survives the loss of 1 node or 2 drives.").waitFor();
  await page.getByText("The cluster survives the loss of a node, as its rule requires.").waitFor();
  await inspect(page, "cluster-health");
  await go(page, "/cluster/nodes");
  await eventually(() => tile(page, "%").count(), 8);
  assert.equal(await page.locator("main h2").count(), 2, "one heading for each zone");
  await inspect(page, "cluster-nodes");
  await choose(page, victim, "Check before stopping");
  await page.getByText(`${victim} can be stopped now`).waitFor();
  await page.keyboard.press("Escape");
  await button(page, "Add node").click();
  await button(page, "Create token").click();
  await page.getByText("--domain-path DOMAIN DRIVE...").waitFor();
}

async function drainAndJobs() {
  const page = await open(given.root, "/cluster/jobs");
  await button(page, "Pause all").click();
  await submit(page, "Pause");
  await button(page, "Limit bandwidth").click();
  await page.getByRole("textbox").fill("1 KB");
  await button(page, "Apply").click();
  await page.getByText("The limit must be at least 64 KiB").waitFor();
  await page.getByRole("textbox").fill("64 KiB/s");
  assert.equal(await commandIn(page), "gabion admin repair set-rate 64KiB");
  await submit(page, "Apply");
  assert.equal((await adminJson("repair status")).bytesPerSecond, 65536);

  await go(page, "/cluster/nodes");
  await tile(page, `${victim}/`).first().click();
  await button(page, "Drain drive").click();
  await page.getByRole("row", { name: "Drives that take data 8 7" }).waitFor();
  await page.getByRole("row", { name: /^Survives the loss of 1 node/ }).waitFor();
  await inspect(page, "cluster-plan");
  await shell("gabion admin repair set-rate 65KiB"); // another operator is faster
  await button(page, "Apply plan").click();
  await page.getByText("the cluster has changed meanwhile").waitFor();
  assert.ok(
    (await adminJson("drive ls")).items.every(({ state }) => state === "up"),
    "a stale plan was applied",
  );
  await applyPlan(page);
  await tile(page, "Draining").waitFor();

  await go(page, "/cluster/jobs");
  const job = page.getByRole("group", { name: /^Rebalance J-/ });
  await job.getByText("Paused").waitFor();
  assert.equal(await button(job, "Resume").count(), 0, "one job cannot resume while all are paused");
  await button(page, "Resume all").click();
  await submit(page, "Resume");
  await job.getByText(/about \d+ \w+ left/).waitFor(); // at that rate it takes minutes
  await button(job, "Pause").click();
  assert.match(await commandIn(page), /^gabion admin job pause J-\d+$/);
  await submit(page, "Pause");
  await job.getByText("Paused").waitFor();
  await inspect(page, "cluster-jobs");
  await shell("gabion admin repair set-rate auto");
  await button(job, "Resume").click();
  await submit(page, "Resume");
  await page.getByText("No job is running").waitFor();

  await go(page, "/cluster/nodes");
  await tile(page, "Drained").click();
  await button(page, "Replace drive").click();
  mkdirSync(join(given.directory, "spare"));
  await page.getByLabel("Directory").fill(join(given.directory, "spare"));
  await button(page, "Show plan").click();
  await page.getByRole("row", { name: "Drives that take data 7 8" }).waitFor();
  assert.match(await shell(`${await commandIn(page)} --dry-run --json`), /"kind":"Plan"/);
  await applyPlan(page);
  await tile(page, `${victim}/spare`).waitFor();
}

async function scrub() {
  await idle();
  const page = await open(given.root, "/cluster/jobs");
  await button(page, "Start scrub").click();
  await page.getByLabel("Deep scrub").check();
  assert.equal(await commandIn(page), "gabion admin scrub start --deep");
  await submit(page, "Start");
  await button(page.getByRole("row", { name: /Deep scrub J-\d+ Done/ }), "Details").click();
  await page.getByText("No damage was found.").waitFor();
}

async function traffic() {
  const page = await open(given.root, "/cluster/traffic", { dark: true });
  const figure = (plot, label) => page.locator("figure", { has: page.getByRole("img", { name: plot }) }).getByText(label);
  await eventually(async () => {
    await (await s3("GET", "data/0")).arrayBuffer();
    return /[KM]iB\/s/.test(await figure("Throughput", "Sent").textContent());
  });
  assert.match(await figure("Latency", "Median").textContent(), /\d m?s$/);
  await inspect(page, "cluster-traffic");
  await page.getByRole("img", { name: "Requests" }).press("Home"); // ten minutes ago, before the cluster existed
  await eventually(() => figure("Requests", "All").textContent(), "All –");
}

async function nodeDown() {
  kill(given.victim.process);
  const page = await open(given.root, "/cluster");
  const problem = page.getByRole("listitem").filter({ hasText: "NODE_DOWN" });
  assert.equal(await problem.locator("code").textContent(), `gabion admin node give-up ${victim}`);
  await page.getByText("survives the loss of 1 drive, but not of a node").waitFor();
  await inspect(page, "cluster-health-degraded");
  await go(page, "/files");
  await page.getByText("A node or drive of the cluster is down").waitFor();
  await inspect(page, "files-outage");
  await page.getByRole("link", { name: "Show the problems" }).click();
  await problem.getByRole("link", { name: "Show nodes" }).click();
  await eventually(() => tile(page, "Down").count(), 2);
  assert.match(await page.locator("main h2").first().textContent(), /1 of 2 nodes is down$/);
  assert.equal(await page.locator(".cluster-node h3").first().textContent(), victim, "the failed node comes first");
  await choose(page, victim, "Give up node");
  assert.equal(await commandIn(page), `gabion admin node give-up ${victim}`);
  await page.getByRole("row", { name: "Drives that take data 8 6" }).waitFor();
}

async function inChineseOnAPhone() {
  const page = await open(given.root, "/cluster", { language: "zh-CN", phone: true });
  await page.getByRole("heading", { name: "节点离线", exact: true }).waitFor();
  await inspectPages(page, "degraded");
}

async function quorumLost() {
  const page = await open(given.root, "/cluster");
  await page.getByText("The cluster needs attention").waitFor();
  kill(...given.others);
  await page.getByText("The cluster's health is not known").waitFor();
  await inspect(page, "cluster-health-no-quorum");
}

await s3("PUT", "data");
for (let i = 0; i < 40; i++) await s3("PUT", `data/${i}`, new Uint8Array(2_000_000));
await run(healthy, drainAndJobs, scrub, traffic, nodeDown, inChineseOnAPhone, quorumLost);
