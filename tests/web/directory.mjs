// An office with a directory: an employee's first and last day, and a contractor who is not in the directory.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { eventually, given, inspect, open, run } from "./harness.mjs";
import { currentStep, oneTimeCode } from "./totp.mjs";

const CHINESE_PHONE = { language: "zh-CN", phone: true };
const press = (within, name) => within.getByRole("button", { name, exact: true }).click();
const heading = (page, name) => page.getByRole("heading", { name, exact: true }).waitFor();

async function submit(page, fields) {
  for (const [label, value] of Object.entries(fields)) await page.getByLabel(label, { exact: true }).fill(value);
  await page.keyboard.press("Enter");
}

/** The secrets in the dialog with this title, which is then closed. */
async function takeSecrets(page, title, screenshot) {
  const dialog = page.getByRole("dialog", { name: title, exact: true });
  await dialog.waitFor();
  await inspect(page, screenshot);
  const secrets = await dialog.locator("code").allTextContents();
  await press(dialog, "Done");
  return secrets;
}

/** Returns the browser in which the user has signed in. */
async function connectLaptop({ user, password }) {
  const client = spawn(given.sync, ["login", "--browser", given.s3], { env: { HOME: given.directory } });
  let said = "";
  for (const stream of [client.stdout, client.stderr]) stream.on("data", (text) => (said += text));
  try {
    await eventually(() => /code \S+\n/.test(said));
    const page = await open(null, /http\S+/.exec(said)[0]);
    await submit(page, { "User name": user, Password: password });
    await submit(page, { "Code on the device": "0000", "Name of the device": "Ann's laptop" });
    await page.getByText("This code differs").waitFor();
    await inspect(page, "device-approval");
    await submit(page, { "Code on the device": /code (\S+)/.exec(said)[1] });
    await eventually(() => /\/team +editor/.test(said));
    return page;
  } finally {
    client.kill();
  }
}

async function employee() {
  const page = await connectLaptop(given.ann);
  const phone = await open(given.ann, page.url(), CHINESE_PHONE);
  await inspect(phone, "device-approval-phone");
  await phone.goto(`${given.console}/console/#/account`);
  await phone.getByText("Ann's laptop").waitFor();
  await phone.getByRole("main").getByRole("link", { name: "连接设备" }).click();
  await phone.getByRole("link", { name: "Android" }).click();
  await submit(phone, { 设备名称: "手机" });
  await phone.getByText("密码只显示这一次").waitFor();
  const [address, user, password] = await phone.locator(".facts code").allTextContents();
  await phone.goto(`${given.console}/console/#/account`);
  const readHandbook = () =>
    fetch(`${address}team/handbook.txt`, {
      headers: { Authorization: `Basic ${btoa(`${user}:${password}`)}`, "User-Agent": "Files" },
    });
  assert.equal(await (await readHandbook()).text(), "Welcome aboard");
  await phone.getByText("当前", { exact: true }).scrollIntoViewIfNeeded();
  await inspect(phone, "sessions-phone");

  await page.getByRole("link", { name: "My account" }).click();
  await press(page, "Add authenticator");
  const [seed, step] = [await page.getByRole("dialog").locator("code").innerText(), currentStep()];
  await submit(page, { "First code": oneTimeCode(seed, step), "Next code": oneTimeCode(seed, step + 1) });
  const codes = await takeSecrets(page, "Recovery codes", "recovery-codes");

  // The phone is lost, with the authenticator.
  await press(page, "End");
  await eventually(() => page.getByText("Chrome · Linux").count(), 1);
  await inspect(page, "sessions");
  await phone.reload();
  await heading(phone, "登录");
  await press(page, "End all sessions");
  await press(page.getByRole("dialog"), "End all sessions");
  await submit(page, { "User name": "ann", Password: given.ann.password });
  await submit(page, { "One-time code": codes[3] });
  await page.getByText("9 recovery codes left").waitFor();

  execFileSync(given.ldapmodify[0], given.ldapmodify.slice(1), { input: `dn: ${given.ann.dn}\nchangetype: delete\n` });
  await eventually(async () => (await readHandbook()).status, 401);
  await page.reload();
  await heading(page, "Sign in");
}

async function contractor() {
  const admin = await open(given.ida, "/tenant/users");
  await press(admin, "New user");
  await submit(admin, { Name: "joe" });
  await admin.getByText("signs in without an invitation").waitFor();
  await inspect(admin, "in-the-directory");
  await submit(admin, { Name: "wei" });
  const [invitation] = await takeSecrets(admin, "Link for wei", "invitation");
  await admin.getByRole("row", { name: "ida LDAP" }).waitFor();

  const guest = await open(null, invitation, CHINESE_PHONE);
  const choose = async (password) => {
    await submit(guest, { 新密码: password, 再次输入新密码: password });
    await guest.getByRole("button", { name: "上传", exact: true }).waitFor(); // of the home disk
  };
  await inspect(guest, "welcome-phone");
  await choose("Correct-horse-1");
  await guest.goto(invitation);
  await heading(guest, "此链接已失效");

  await admin.getByRole("link", { name: "wei" }).click();
  await admin.getByRole("link", { name: "Sign-in and keys" }).click();
  await press(admin, "Reset link");
  await guest.goto((await takeSecrets(admin, "Link for wei", "reset-link"))[0]);
  await choose("Battery-staple-2");

  await press(admin, "Disable");
  await press(admin.getByRole("dialog"), "Disable");
  await admin.getByText("Disabled", { exact: true }).waitFor();
  await inspect(admin, "disabled-user");
  await admin.setViewportSize({ width: 375, height: 740 });
  await inspect(admin, "disabled-user-phone");
  await guest.reload();
  await heading(guest, "登录");

  await press(admin, "Hand over");
  await admin.getByLabel("Successor").selectOption({ label: "Somebody who has not signed in yet…" });
  await submit(admin, { "User name in the directory": "noa" });
  await admin.getByText("noa manages it").waitFor();
  await inspect(admin, "handover-to-newcomer-phone");
  await press(admin.getByRole("dialog"), "Hand over");
  await admin.getByText("The handover is complete").waitFor();
}

await run(employee, contractor);
