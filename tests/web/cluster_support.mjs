// What the tests of the pages under Cluster share.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { given, go, inspect, pick } from "./harness.mjs";

/** Runs a command line as an operator would paste it into a shell, and returns its output. */
export async function shell(command) {
  const env = {
    PATH: process.env.PATH,
    GABION_ADMIN_ENDPOINT: given.console,
    GABION_ROOT_ACCESS_KEY: given.root.access_key,
    GABION_ROOT_SECRET_KEY: given.root.secret_key,
    BINARY: given.gabion,
  };
  return (await promisify(execFile)("sh", ["-c", `gabion() { "$BINARY" "$@"; }; ${command}`], { env })).stdout;
}

export const adminJson = async (words) => JSON.parse(await shell(`gabion admin --json ${words}`));

export const button = (within, name) => within.getByRole("button", { name, exact: true });
export const dialogOf = (page) => page.getByRole("dialog");

/** The command that the open dialog shows. */
export const commandIn = (page) => dialogOf(page).locator(".copyable code").textContent();

/** Presses a button of the open dialog, and waits until that has closed it. */
export async function submit(page, name) {
  await button(dialogOf(page), name).click();
  await dialogOf(page).waitFor({ state: "detached" });
}

/** The cluster's own controller may make a plan stale, so this applies the updated one as an operator would. */
export async function applyPlan(page) {
  for (let attempt = 1; ; attempt++) {
    const response = page.waitForResponse(/\/admin\/changes$/);
    await button(page, "Apply plan").click();
    if ((await response).status() !== 409 || attempt === 5) break;
    await page.getByText("the cluster has changed meanwhile").waitFor();
  }
  await dialogOf(page).waitFor({ state: "detached" });
}

export async function choose(page, subject, item) {
  await button(page, `Actions for ${subject}`).click();
  await pick(page.getByRole("menuitem", { name: item, exact: true }));
}

/** Visits every page of a browser whose language is Chinese. */
export async function inspectPages(page, suffix) {
  const titles = { "": "健康状况", nodes: "节点与硬盘", traffic: "流量", jobs: "任务", tenants: "租户", audit: "审计日志" };
  for (const [name, title] of Object.entries(titles)) {
    await go(page, `/cluster/${name}`);
    await page.getByRole("heading", { name: title, level: 1 }).waitFor();
    await inspect(page, `cluster-${name || "health"}-zh-${suffix}`);
  }
}
