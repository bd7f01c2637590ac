// The tenant's pages. Each change that is made in the browser is read back from the server with another client.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { AwsClient } from "aws4fetch";
import { HOSTILE_NAMES, client, eventually, given, go, inspect, open, pick, run } from "./harness.mjs";

const { s3, disk } = client(given.boss);
const read = async (path) => (await s3("GET", path)).text();
const between = (xml, name) => [...xml.matchAll(new RegExp(`<${name}>(.*?)</${name}>`, "gs"))].map((match) => match[1]);

function signer({ access_key, secret_key }, service) {
  return new AwsClient({ accessKeyId: access_key, secretAccessKey: secret_key, service, region: "us-east-1", retries: 0 });
}

async function iam(Action, parameters) {
  const body = new URLSearchParams({ Action, ...parameters }).toString();
  const headers = { "content-type": "application/x-www-form-urlencoded" };
  return (await signer(given.boss, "iam").fetch(`${given.s3}/`, { body, headers })).text();
}

async function limits(change) {
  const body = change && JSON.stringify(change);
  const hash = Buffer.from(await crypto.subtle.digest("SHA-256", Buffer.from(body ?? ""))).toString("hex");
  const url = `${given.console}/admin/v1/tenants/acme/limits`;
  return (await (await signer(given.root, "s3").fetch(url, { body, headers: { "x-amz-content-sha256": hash } })).json()).items;
}

const dialog = (page) => page.locator("dialog[open]").last();
const card = (page, title) => page.locator(".card", { has: page.getByRole("heading", { name: title, exact: true }) });
const press = (where, name) => where.getByRole("button", { name, exact: true }).click();
const shows = (where, text) => where.getByText(text).first().waitFor();
const field = (page, label) => dialog(page).getByLabel(label, { exact: true });

async function fill(page, values) {
  for (const [label, value] of Object.entries(values)) await field(page, label).fill(value);
}

async function submit(page) {
  const shown = await dialog(page).elementHandle();
  await dialog(page).locator("[type=submit]").click();
  await shown.waitForElementState("hidden");
}

async function refused(page, reason) {
  await dialog(page).locator("[type=submit]").click();
  await shows(dialog(page).getByRole("alert"), reason);
}

async function chooseInMenu(page, name, item) {
  await press(page, `Actions for ${name}`);
  await pick(page.getByRole("menuitem", { name: item }));
}

async function addStatement(page, template, values = {}) {
  await field(page, "Template").selectOption({ label: template });
  await fill(page, values);
  await press(dialog(page), "Add to policy");
}

async function bucketsAreCreatedProtectedAndDeleted() {
  const page = await open(given.boss, "/tenant/buckets");
  await press(page, "New bucket");
  await fill(page, { Name: "a..b" });
  await refused(page, "cannot be the name of a bucket");
  await fill(page, { Name: " Vault " });
  await submit(page);
  await press(card(page, "Versioning"), "Turn on");
  await submit(page);
  await press(card(page, "Object Lock"), "Turn on");
  await field(page, "Default retention").selectOption("COMPLIANCE");
  await field(page, "Unit").selectOption("Years");
  await fill(page, { Period: "2" });
  await submit(page);
  await shows(page, "Compliance · 2 years");
  await press(card(page, "Object Lock"), "Edit");
  await field(page, "Default retention").selectOption("GOVERNANCE");
  await submit(page);
  assert.match(await read("vault?object-lock"), /<Mode>GOVERNANCE<\/Mode><Years>2<\/Years>/);
  await inspect(page, "tenant-bucket");

  await s3("PUT", "full");
  await s3("PUT", "full/kept", "x");
  await go(page, "/tenant/buckets/full");
  await shows(page, "1 B");
  await press(page, "Delete bucket");
  await refused(page, "The bucket is not empty");
  await s3("DELETE", "full/kept");
  await submit(page);
  await page.getByRole("link", { name: "vault" }).waitFor();
  assert.ok(!between(await read(""), "Name").includes("full"));
}

async function lifecycleEditsKeepEverythingElse() {
  const header = "x-amz-transition-default-minimum-object-size";
  const odd =
    "<ID>odd</ID><Filter><And><Prefix> a&#13;&#10;b </Prefix><Tag><Key>k</Key><Value>&lt;v&gt;</Value></Tag>" +
    "<ObjectSizeGreaterThan>1234567</ObjectSizeGreaterThan></And></Filter><Status>Disabled</Status>" +
    "<Transition><Date>2040-01-01T00:00:00Z</Date><StorageClass>REDUCED_REDUNDANCY</StorageClass></Transition>" +
    "<NoncurrentVersionExpiration><NoncurrentDays>9</NoncurrentDays><NewerNoncurrentVersions>3</NewerNoncurrentVersions>" +
    "</NoncurrentVersionExpiration>";
  const marker =
    "<ID>marker</ID><Filter/><Status>Enabled</Status><Expiration><ExpiredObjectDeleteMarker>false</ExpiredObjectDeleteMarker>" +
    "</Expiration><AbortIncompleteMultipartUpload><DaysAfterInitiation>5</DaysAfterInitiation></AbortIncompleteMultipartUpload>";
  const store = (...rules) =>
    s3("PUT", "logs?lifecycle", `<LifecycleConfiguration><Rule>${rules.join("</Rule><Rule>")}</Rule></LifecycleConfiguration>`, {
      [header]: "varies_by_storage_class",
    });
  const stored = async () => between(await read("logs?lifecycle"), "Rule");
  await s3("PUT", "logs");
  await store(odd, marker);
  const [oddBefore, markerBefore] = await stored();

  const page = await open(given.boss, "/tenant/buckets/logs?tab=lifecycle");
  await chooseInMenu(page, "odd", "Edit");
  await fill(page, { "Delete after days": "soon" });
  await refused(page, "is not a whole number");
  await fill(page, { "Delete after days": " 1,000 " });
  await inspect(page, "tenant-lifecycle-rule");
  await submit(page);
  await shows(page, "Delete old versions after 1,000 days, except the newest 3");
  await chooseInMenu(page, "marker", "Edit");
  await fill(page, { "Discard after days": "6" });
  await submit(page);
  const edited = [oddBefore.replace(">9<", ">1000<"), markerBefore.replace(">5<", ">6<")];
  assert.deepEqual(await stored(), edited);
  assert.equal((await s3("GET", "logs?lifecycle")).headers.get(header), "varies_by_storage_class");

  // Another client changes the rule that is open, and then the rules around one that is being added.
  await shows(page, "after 6 days");
  await chooseInMenu(page, "marker", "Edit");
  await dialog(page).waitFor();
  await store(marker);
  await refused(page, "Someone changed this");
  await press(dialog(page), "Cancel");
  await press(page, "Add rule");
  await store("<ID>legacy</ID><Prefix>old/</Prefix><Status>Enabled</Status><Expiration><Days>3</Days></Expiration>");
  await refused(page, "Choose at least one thing");
  await field(page, "Delete").selectOption("Days");
  await shows(page, "deletes every object");
  await fill(page, { "Name (optional)": HOSTILE_NAMES[0], "Key prefix": "tmp/", "Larger than": "1.5GB", "After days": "7" });
  await submit(page);
  const [legacy, added] = await stored();
  assert.match(legacy, /<Filter><Prefix>old\/<\/Prefix><\/Filter>.*<Days>3</);
  assert.match(added, /<And><Prefix>tmp\/<\/Prefix><ObjectSizeGreaterThan>1500000000<.*<Days>7</);
  await chooseInMenu(page, HOSTILE_NAMES[0], "Delete");
  await submit(page);
  assert.deepEqual(await stored(), [legacy]);
}

async function corsAndPolicyEditsKeepEverythingElse() {
  await s3("PUT", "site");
  await s3("PUT", "site/pub*/a", "public");
  await s3("PUT", "site/public/a", "private");
  const rule =
    "<ID>app</ID><AllowedOrigin>https://A.example</AllowedOrigin><AllowedMethod>PUT</AllowedMethod>" +
    "<MaxAgeSeconds>0</MaxAgeSeconds>";
  await s3("PUT", "site?cors", `<CORSConfiguration><CORSRule>${rule}</CORSRule></CORSConfiguration>`);
  const page = await open(given.manager, "/tenant/buckets/site?tab=cors");
  await chooseInMenu(page, "app", "Edit");
  await fill(page, { "Exposed response headers": "ETag, x-amz-version-id" });
  await submit(page);
  await press(page, "Add rule");
  await fill(page, { "Allowed origins": " https://Shop.example/\n" });
  await submit(page);
  const [first, second] = between(await read("site?cors"), "CORSRule");
  assert.equal(first, `${rule}<ExposeHeader>ETag</ExposeHeader><ExposeHeader>x-amz-version-id</ExposeHeader>`);
  assert.deepEqual(between(second, "AllowedOrigin"), ["https://shop.example"]);

  const Statement = { Sid: "Kept", Effect: "Deny", Principal: "*", Action: "s3:PutObjectAcl", Resource: "arn:aws:s3:::site/*" };
  const policy = { Version: "2012-10-17", Id: "mine", Statement };
  await s3("PUT", "site?policy", JSON.stringify(policy));
  await page.getByRole("link", { name: "Access" }).click();
  await press(card(page, "Bucket policy"), "Edit");
  await field(page, "Template").selectOption("requireTls");
  await refused(page, "Press “Add to policy” first");
  await addStatement(page, "Everyone may download (public)", { "Folder (optional)": "/pub*/" });
  await addStatement(page, "A user may read and write", { "User name or ARN": "auditor", "Folder (optional)": "inbox" });
  await inspect(page, "tenant-policy-editor");
  await s3("PUT", "site?policy", JSON.stringify({ ...policy, Id: "theirs" }));
  await refused(page, "Someone changed this");
  await s3("PUT", "site?policy", JSON.stringify(policy));
  await submit(page);
  await shows(page, "grants public access");
  const saved = JSON.parse(await read("site?policy"));
  assert.deepEqual({ ...saved, Statement: saved.Statement[0] }, policy);
  const anonymous = async (key) => (await fetch(`${given.s3}/acme:site/${key}`)).status;
  assert.deepEqual([await anonymous("pub*/a"), await anonymous("public/a")], [200, 403]);
  await client(given.auditor).s3("PUT", "site/inbox/a", "x");
  await page.getByRole("link", { name: "General" }).click();
  await shows(page, "This bucket is public");
  await shows(page, `${given.s3}/acme:site/`);
  await inspect(page, "tenant-public-bucket");
  await go(page, "/tenant/buckets");
  await page
    .getByRole("row", { name: /^site / })
    .getByText("Public", { exact: true })
    .waitFor();
  await inspect(page, "tenant-public-in-list");
  await go(page, "/tenant/buckets/site?tab=access");
  await page.getByLabel("Ignore public access that the policy grants").check();
  await press(card(page, "Block public access"), "Save");
  await eventually(() => anonymous("pub*/a"), 403);
  await page.getByRole("link", { name: "General" }).click();
  await shows(page, "arn:aws:s3:::site");
  await eventually(() => page.getByText(/This bucket is public|Public address/).count(), 0);
}

async function quotaEditsKeepOtherLimits() {
  await s3("PUT", "limited");
  await limits({ bucket: "limited", softBytes: 1234567, objects: 5, deduplicate: true });
  const page = await open(given.boss, "/tenant/buckets/limited?tab=quota");
  await press(page, "Edit");
  await fill(page, { "Storage quota": "lots" });
  await refused(page, "is not a size");
  await fill(page, { "Storage quota": "50" });
  await refused(page, "needs a unit");
  await fill(page, { "Storage quota": " 1.5GB", "Object quota": "" });
  await refused(page, "you can lower it, but not raise or remove it");
  await fill(page, { "Object quota": "4" });
  await submit(page);
  await shows(page, "of 1.4 GiB");
  const stored = async () => {
    const { bytes, softBytes, objects, deduplicate } = (await limits()).find(({ name }) => name === "limited");
    return [bytes, softBytes, objects, deduplicate];
  };
  assert.deepEqual(await stored(), [1.5e9, 1234567, 4, true]);
  await press(page, "Edit");
  await fill(page, { "Storage quota": "" });
  await submit(page);
  assert.deepEqual(await stored(), [undefined, 1234567, 4, true]);
}

async function unfinishedUploadsAreShownAndDiscarded() {
  await s3("PUT", "dumps");
  const path = `dumps/${encodeURIComponent("night 1+é.sql")}`;
  const [upload] = between(await (await s3("POST", `${path}?uploads`)).text(), "UploadId");
  await s3("PUT", `${path}?partNumber=1&uploadId=${upload}`, "x".repeat(2048));
  const page = await open(given.boss, "/tenant/buckets");
  await shows(page, "KiB of unfinished uploads");
  await go(page, "/tenant/buckets/dumps");
  await shows(page, "Unfinished uploads");
  await inspect(page, "tenant-unfinished-uploads");
  await press(page, "Discard");
  await submit(page);
  await shows(page, "1 active upload was kept");
  await press(page, "Discard");
  await dialog(page).getByLabel("Also those that were active").check();
  await inspect(page, "tenant-discard-uploads");
  await submit(page);
  await page.getByRole("button", { name: "Discard", exact: true }).waitFor({ state: "detached" });
  assert.deepEqual(between(await read("dumps?uploads"), "Upload"), []);
  await s3("DELETE", "dumps");
}

async function usersAreCreatedAndDeleted() {
  const page = await open(given.manager, "/tenant/users");
  await press(page, "New user");
  await fill(page, { Name: HOSTILE_NAMES[0] });
  await refused(page, "A name has only");
  await fill(page, { Name: "auditor" });
  await refused(page, "already taken");
  await field(page, "Invite with a one-time link").uncheck();
  const password = await field(page, "Password").inputValue();
  await field(page, "Access").selectOption("AmazonS3ReadOnlyAccess");
  await field(page, "Must change it at the next sign-in").uncheck();
  await fill(page, { Name: " dana@example.com ", Password: "short" });
  await refused(page, "was created, but is not fully set up");
  await fill(page, { Password: password });
  await submit(page);
  await shows(dialog(page), password);
  await shows(dialog(page), "works only on this computer");
  assert.deepEqual(await dialog(page).locator("code").allTextContents(), ["acme", "dana@example.com", password]);
  await inspect(page, "tenant-sign-in-details");
  await press(dialog(page), "Done");
  await eventually(() => page.evaluate(() => document.activeElement.textContent), "New user");
  await shows(page, "AmazonS3ReadOnlyAccess, SelfService");
  const data = { tenant: "acme", user: "dana@example.com", password, code: "" };
  const headers = { "X-Gabion-Console": "none", "Content-Type": "application/json" };
  const reply = await fetch(`${given.console}/console/api/session`, { method: "POST", headers, body: JSON.stringify(data) });
  assert.deepEqual((await reply.json()).session.may, {
    create_disks: false,
    configure_web: false,
    hand_over: false,
    list_buckets: true,
    list_users: false,
    view_health: false,
    view_usage: false,
    change_password: true,
  });

  // This user has a password, a second factor, keys, a group and a policy.
  await page.getByRole("link", { name: "leaver" }).click();
  await press(page, "Write inline policy");
  await fill(page, { Name: "TEST", "Policy document (JSON)": "{" });
  await refused(page, "not valid JSON");
  await fill(page, { "Policy document (JSON)": "" });
  await addStatement(page, "See the list of buckets");
  await refused(page, "already taken");
  await press(dialog(page), "Cancel");
  await page.getByRole("link", { name: "Sign-in and keys" }).click();
  await press(page, "Reset password");
  await submit(page);
  await press(dialog(page), "Done");
  await shows(page, "Must be changed");
  await inspect(page, "tenant-credentials");
  await press(page, "Delete");
  await fill(page, { "Type leaver to confirm": "leaver" });
  await submit(page);
  assert.deepEqual(between(await iam("ListUsers"), "UserName"), ["auditor", "dana@example.com", "manager"]);
}

async function policiesReachUsersThroughGroups() {
  await iam("CreateUser", { UserName: "erin" });
  const page = await open(given.manager, "/tenant/policies");
  await press(page, "New policy");
  await fill(page, { Name: "reports", "Description (optional)": HOSTILE_NAMES[1] });
  const long =
    '{"Effect":"Deny","Action":"s3:PutObject","Resource":"*","Condition":{"StringEquals":{"s3:versionid":9007199254740993}}}';
  await fill(page, { "Policy document (JSON)": `\ufeff{"Statement":\r\n${long}}` });
  await addStatement(page, "Read a bucket", { Bucket: "finance", "Folder (optional)": "2026" });
  await submit(page);
  await shows(page, HOSTILE_NAMES[1]);
  await shows(page, "9007199254740993");
  await go(page, "/tenant/groups");
  await press(page, "New group");
  await fill(page, { Name: "readers" });
  await submit(page);
  await press(page, "Add member");
  await page.getByRole("checkbox", { name: "erin" }).check();
  await submit(page);
  await press(page, "Attach policy");
  await field(page, "Policy").selectOption({ label: "reports" });
  await submit(page);

  const test = async (resource, expected) => {
    await go(page, "/tenant/policies?tab=tester");
    await page.getByLabel("User or role").selectOption({ label: "erin (User)" });
    await page.getByLabel("Actions").fill("GetObject, s3:PutObject");
    await page.getByLabel("Resource").fill(resource);
    await press(page, "Test");
    await eventually(() => card(page, "Result").locator(".badge").allTextContents(), expected);
  };
  await test("finance/2025/a", ["Denied", "Denied"]);
  await test("finance/2026/a", ["Allowed", "Denied"]);
  await inspect(page, "tenant-tester");

  // With five versions, an edit first asks to delete the oldest.
  const PolicyArn = "arn:aws:iam::acme:policy/reports";
  const PolicyDocument = JSON.stringify({ Statement: { Effect: "Deny", Action: "s3:GetObject", Resource: "*" } });
  for (let i = 0; i < 4; i++) await iam("CreatePolicyVersion", { PolicyArn, PolicyDocument, SetAsDefault: true });
  await go(page, "/tenant/policies/reports");
  await press(page, "Edit");
  await shows(page, "Delete v1?");
  await submit(page);
  await addStatement(page, "Read and write a bucket", { Bucket: "finance" });
  await submit(page);
  assert.deepEqual(between(await iam("ListPolicyVersions", { PolicyArn }), "VersionId"), ["v6", "v5", "v4", "v3", "v2"]);
  await test("finance/2025/a", ["Denied", "Allowed"]);
  await shows(page, "denies it explicitly");
}

async function rolesAreCreatedAndEdited() {
  const page = await open(given.boss, "/tenant/roles");
  await press(page, "New role");
  await fill(page, { Name: "deploy" });
  await addStatement(page, "One user", { "User name or ARN": "auditor" });
  await addStatement(page, "Users of an OpenID Connect provider", { "Provider's URL": "https://id.example", "Client ID": "app" });
  await submit(page);
  const trust = JSON.parse(
    decodeURIComponent(between(await iam("GetRole", { RoleName: "deploy" }), "AssumeRolePolicyDocument")[0]),
  );
  assert.deepEqual(
    trust.Statement.map(({ Principal }) => Principal),
    [{ AWS: "arn:aws:iam::acme:user/auditor" }, { Federated: "arn:aws:iam::acme:oidc-provider/id.example" }],
  );
  await press(card(page, "Permissions boundary"), "Edit");
  await field(page, "Policy").selectOption("arn:aws:iam::aws:policy/AmazonS3FullAccess");
  await submit(page);
  assert.match(await iam("GetRole", { RoleName: "deploy" }), /AmazonS3FullAccess<\/PermissionsBoundaryArn>/);

  await go(page, "/tenant/roles/odd?tab=trust");
  await press(card(page, "Settings"), "Edit");
  await fill(page, { "Description (optional)": "builds" });
  await submit(page);
  assert.match(await iam("GetRole", { RoleName: "odd" }), /<Description>builds<\/Description><MaxSessionDuration>5000</);
}

async function usageAndTheBillShowWhatWasStored() {
  await s3("PUT", "metered");
  await s3("PUT", "metered/a", Buffer.alloc(3 << 20));
  await limits({ bytes: 1 << 30 });
  const page = await open(given.root, "/tenant/usage?tenant=acme&bucket=metered&by=hour");
  const settles = (expected) =>
    eventually(async () => {
      await page.reload();
      await page.locator(".stat, .empty").first().waitFor();
      return page.locator(".stat strong").allTextContents();
    }, expected);
  await settles(["3 MiB", "2", "3 MiB", "0 B"]);
  await press(card(page, "Quota and rate limits"), "Edit");
  await fill(page, { "Bucket quota": "50" });
  await submit(page);
  assert.equal((await limits()).find(({ of }) => of === "tenant").buckets, 50);

  await go(page, "/tenant/bill?tenant=acme");
  await shows(page, "Issued by Example <b>Hosting</b>");
  const row = page.getByRole("row", { name: /metered Writes/ }).getByRole("cell");
  assert.deepEqual(await row.allTextContents(), ["metered", "Writes and listings", "2", "5.00 per 1,000", "0.01"]);
  const [download] = await Promise.all([page.waitForEvent("download"), press(page, "Download CSV")]);
  assert.match(readFileSync(await download.path(), "utf8"), /^0\.010000,acme,acme,EUR,.*,metered,.*requests-write\r$/m);
}

async function aReaderIsToldWhatIsNotAllowed() {
  const page = await open(given.auditor, "/tenant/users");
  await page.getByRole("link", { name: "manager" }).click();
  await press(page, "Attach policy");
  await field(page, "Policy").selectOption("arn:aws:iam::aws:policy/AdministratorAccess");
  await refused(page, "iam:AttachUserPolicy");
  await go(page, "/tenant/usage");
  await shows(page, "This could not be loaded");
  assert.equal(await page.getByRole("link", { name: "Bill" }).count(), 0);
}

async function pagesFitEveryLanguageThemeAndWidth() {
  await disk("POST", "disks", { name: "team" });
  const routes = ["buckets", "buckets/team?tab=lifecycle", "users", "users/manager", "policies", "usage", "bill"];
  const page = await open(given.manager, "/tenant/buckets", { language: "zh-CN", dark: true, phone: true });
  for (const route of routes) {
    await go(page, "/nowhere");
    await shows(page, "404");
    await go(page, `/tenant/${route}`);
    await page.locator(".card:not(:has(.empty))").first().waitFor();
    await inspect(page, `tenant-phone-${route.replace(/\W+/g, "-")}`);
  }
}

await run(
  bucketsAreCreatedProtectedAndDeleted,
  lifecycleEditsKeepEverythingElse,
  corsAndPolicyEditsKeepEverythingElse,
  quotaEditsKeepOtherLimits,
  unfinishedUploadsAreShownAndDiscarded,
  usersAreCreatedAndDeleted,
  policiesReachUsersThroughGroups,
  rolesAreCreatedAndEdited,
  usageAndTheBillShowWhatWasStored,
  aReaderIsToldWhatIsNotAllowed,
  pagesFitEveryLanguageThemeAndWidth,
);
