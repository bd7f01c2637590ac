import { ApiError } from "../api/http";
import { signIn } from "../api/session";
import { t } from "./texts";

const TENANT_ITEM = "gabion.tenant";
const FAILURES = { SignInFailed: "failed", SlowDown: "tooMany", DirectoryDown: "directoryDown" } as const;

export const lastTenant = () => localStorage.getItem(TENANT_ITEM) ?? "";

export async function signInWithPassword(tenant: string, user: string, password: string, code: string): Promise<void> {
  try {
    await signIn({ tenant, user, password, code: code.normalize("NFKC") });
  } catch (error) {
    const known = Object.entries(FAILURES).find(([name]) => error instanceof ApiError && error.code === name);
    throw known ? new Error(t(known[1])) : error;
  }
  localStorage.setItem(TENANT_ITEM, tenant.trim());
}
