// The browser's part of a sign-in with OpenID Connect: it keeps a secret while it is at the provider. See gateway/console/openid.h.
import { sendJson } from "../api/http";
import { signIn } from "../api/session";
import { t } from "./texts";

const FLOW_ITEM = "gabion.openid";

interface Flow {
  secret: string;
  state: string;
  /** The page that was asked for. */
  hash: string;
}

export async function leaveForProvider(): Promise<void> {
  const secret = [...crypto.getRandomValues(new Uint8Array(32))].map((byte) => byte.toString(16).padStart(2, "0")).join("");
  const { url, state } = await sendJson<{ url: string; state: string }>("POST", "openid", { body: { openid_secret: secret } });
  sessionStorage.setItem(FLOW_ITEM, JSON.stringify({ secret, state, hash: location.hash } satisfies Flow));
  location.assign(url);
}

export const isBackFromProvider = () => new URLSearchParams(location.search).has("state");

export async function finishWithProvider(): Promise<void> {
  const answer = new URLSearchParams(location.search);
  const flow = JSON.parse(sessionStorage.getItem(FLOW_ITEM) ?? "null") as Flow | null;
  sessionStorage.removeItem(FLOW_ITEM);
  history.replaceState(null, "", location.pathname); // the code must not stay in the history
  if (flow?.state !== answer.get("state")) throw new Error(t("foreignReturn"));
  location.replace(flow.hash || "#/");
  const code = answer.get("code");
  if (!code) throw new Error(t("providerRefused", { reason: answer.get("error_description") ?? answer.get("error") ?? "" }));
  await signIn({ openid_code: code, openid_secret: flow.secret });
}
