import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { shell } from "./cluster_support.mjs";
import { button, dialog, see, submit } from "./files_support.mjs";
import { eventually, given, go, inspect, open, run } from "./harness.mjs";

const PASSWORD = "correct horse battery 7";
const CHINESE_PHONE = { language: "zh-CN", dark: true, phone: true };
const ann = { tenant: "", user: "ann", password: PASSWORD };
let mailsRead = 0;

async function nextMail(words) {
  const path = join(given.inbox, String(mailsRead++));
  await eventually(() => existsSync(path));
  const text = readFileSync(path, "utf8");
  await eventually(() => text.includes(words) || text);
  return text.match(/^http.*/m)?.[0];
}

async function fill(scope, fields) {
  for (const [label, value] of Object.entries(fields)) await scope.getByLabel(label, { exact: true }).fill(value);
}

async function choosePassword(link) {
  const page = await open(null, link);
  await fill(page, { "New password": PASSWORD, "New password again": PASSWORD });
  await button(page, "Set password and sign in").click();
  await button(page, "Upload").waitFor();
  return page;
}

async function firstSteps() {
  const page = await open(given.root, "/setup");
  await button(page, "Set up alarms").click();
  await inspect(page, "setup-alarms");
  await button(dialog(page), "Set up").first().click();
  await fill(page, {
    ...given.mail,
    Password: "wrong",
    "Sender's address": "gabion@firm.test",
    "Send alarms to": "it@firm.test",
  });
  await button(page, "Test and save").click();
  await see(page, "refuses the user or password");
  await inspect(page, "alarms-mail");
  await fill(page, { Password: given.mail.Password });
  await button(page, "Test and save").click();
  await nextMail("arrive here");
  await see(page, "→ it@firm.test");
  await page.keyboard.press("Escape");

  await button(page, "Create my account").click();
  await fill(page, { Name: "ann", "Email address (optional)": "ann@firm.test" });
  await inspect(page, "setup-account");
  await button(page, "Create").click();
  await see(page, "It is being emailed to ann@firm.test");
  await submit(page, "Done");
  await go(page, "/tenant/users/ann");
  await eventually(() => page.getByLabel("Operator of the cluster").isChecked());
  await inspect(page, "user-operator");
  await choosePassword(await nextMail("invitation"));
}

async function operatorPages() {
  const page = await open(ann, "/cluster/alarms");
  await button(page, "Set up").first().click();
  await fill(page, { URL: given.hook });
  await inspect(page, "alarms-webhook");
  await submit(page, "Test and save");
  await see(page, "(json)");
  await inspect(page, "alarms");
  await inspect(await open(given.root, "/cluster/alarms", CHINESE_PHONE), "alarms-zh");
  await shell("gabion admin repair pause");
  const outside = await open(ann, "/files", { base: given.s3 });
  await see(outside, "For details, sign in on the admin port");
  await inspect(outside, "banner");
  await shell("gabion admin repair resume");
}

async function ownAddress() {
  const page = await open(ann, "/account", { base: given.s3 });
  await button(page, "Change address").click();
  await fill(page, { "Email address": "anna@firm.test", "Your password": PASSWORD });
  await submit(page, "Save");
  await see(page, "Open the link in the email");
  await nextMail("to ann@firm.test: Your email address");
  await page.goto(await nextMail("anna@firm.test"));
  await see(page, "Your address is confirmed");
  await page.getByLabel("When storage is nearly full").click();
  await eventually(() => page.getByLabel("When storage is nearly full").isChecked(), false);
  await inspect(page, "account-mail");
  const phone = await open(ann, "/account", { base: given.s3, ...CHINESE_PHONE });
  await phone.getByLabel("存储空间即将用完时").scrollIntoViewIfNeeded();
  await inspect(phone, "account-mail-zh");
}

async function forgottenPassword() {
  const page = await open(null, given.s3);
  await inspect(page, "sign-in-forgot");
  await fill(page, { "User name or email address": "ann" });
  await button(page, "Forgot your password?").click();
  await inspect(page, "forgot");
  await button(page, "Email me a link").click();
  await see(page, "a link is on its way");
  await choosePassword(await nextMail("重置"));
}

await run(firstSteps, operatorPages, ownAddress, forgottenPassword);
