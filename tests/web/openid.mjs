// Signing in with OpenID Connect. openid.py starts the provider.
import assert from "node:assert/strict";
import { given, inspect, open, run } from "./harness.mjs";

async function continueAs(name) {
  await fetch(`${given.issuer}/next?as=${name}`);
  const page = await open(null, "/account");
  await inspect(page, "openid-sign-in");
  await page.getByRole("button", { name: "Continue with Acme ID" }).click();
  return page;
}

async function knownUser() {
  const page = await continueAs("ann@example.com");
  await page.getByText("Identity provider").waitFor();
  assert.equal(page.url(), `${given.console}/console/#/account`);
  await page.getByRole("group", { name: "Storage" }).getByText("My files").waitFor();
  await page.getByRole("button", { name: "Sign out" }).click();
  await page.getByRole("heading", { name: "Sign in" }).waitFor();
}

async function unknownUser() {
  const page = await continueAs("eve@example.com");
  await page.getByText("There is no active user 'eve@example.com'").waitFor();
}

async function foreignCode() {
  const page = await open(null, `${given.console}/console/?code=of-another-person&state=x`);
  await page.getByText("not started in this tab").waitFor();
}

await run(knownUser, unknownUser, foreignCode);
