// What the story of an office and the manual's screenshots have in common.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { homeOf } from "./files_support.mjs";
import { given } from "./harness.mjs";

export function admin(...words) {
  const { access_key: GABION_ROOT_ACCESS_KEY, secret_key: GABION_ROOT_SECRET_KEY } = given.root;
  const env = { HOME: given.directory, GABION_ROOT_ACCESS_KEY, GABION_ROOT_SECRET_KEY };
  return execFileSync(given.gabion, ["admin", "--endpoint", given.console, ...words], { env, encoding: "utf8", stdio: "pipe" });
}

/** Signs somebody of the directory in, and returns their home as a key of theirs sees it. */
export async function join({ user, password }) {
  const body = JSON.stringify({ user, password, device: "laptop" });
  assert.ok((await fetch(`${given.s3}/_disk/v1/login`, { method: "POST", body })).ok);
  const key = JSON.parse(admin("key", "create", user, "--json"));
  return homeOf({ access_key: key.accessKey, secret_key: key.secretKey });
}

export const sendThrough = async (url, name) =>
  assert.equal((await fetch(`${url}/upload?name=${name}`, { method: "PUT", body: "sent" })).status, 201);
