import { ApiError } from "../api/http";
import { type Organization, signIn } from "../api/session";
import { t } from "./texts";

const TENANT_ITEM = "gabion.tenant";
const FAILURES = { SignInFailed: "failed", SlowDown: "tooMany", DirectoryDown: "directoryDown" } as const;

export const lastTenant = () => localStorage.getItem(TENANT_ITEM) ?? "";

export async function signInWithPassword(
  tenant: string,
  user: string,
  password: string,
  code: string,
  stay = false,
): Promise<void> {
  try {
    await signIn({ tenant, user, password, code: code.normalize("NFKC"), stay, ask_code: true });
  } catch (error) {
    const known = Object.entries(FAILURES).find(([name]) => error instanceof ApiError && error.code === name);
    throw known ? new Error(t(known[1] === "failed" && code ? "wrongCode" : known[1])) : error;
  }
  localStorage.setItem(TENANT_ITEM, tenant.trim());
}

export function passwordRule(organization: Organization | undefined): string {
  const rule = organization?.password_rule;
  if (!rule) return t("defaultRule");
  const kinds = (["lower_case", "upper_case", "numbers", "symbols"] as const).filter((kind) => rule[kind]).map((kind) => t(kind));
  return [t("ruleLength", { length: rule.length }), ...kinds].join(" · ");
}
