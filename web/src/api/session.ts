// Who is signed in, and what the server offers.
import { signal } from "@preact/signals";

import { type Brand, brand } from "../kit";
import { onSessionChange, onTenantRefusal, sendJson, sessionKey, storeSessionKey } from "./http";

export interface Session {
  tenant: string;
  /** While it is suspended, only the session, usage and the bill are available. */
  tenant_state: "active" | "read-only" | "suspended";
  /** "root" for a tenant's root. */
  user: string;
  display_name?: string;
  /** Absent without a mail address. */
  mail_language?: string;
  arn: string;
  root: boolean;
  /** Whether the whole admin API is available. Never on the public port. */
  operator: boolean;
  method: "password" | "key" | "openid" | "ldap";
  second_factor: boolean;
  /** Until the password is changed, every other request is refused. */
  must_change_password: boolean;
  expires: string;
  /** Hints for the navigation. The APIs decide each request themselves. */
  may: {
    list_buckets: boolean;
    list_users: boolean;
    view_usage: boolean;
    change_password: boolean;
    create_disks?: boolean;
    hand_over?: boolean;
    configure_web?: boolean;
    view_health?: boolean;
  };
}

export interface Server {
  /** Empty without a session. */
  version: string;
  region: string;
  /** Where files and links are served; empty on a node that is no gateway. With `s3_guess`, it is this page's address. */
  s3_url: string;
  /** Where the S3 port may be, if no setting says so: see addresses.ts. */
  s3_guess?: string;
  /** The setting web.url; may be empty. */
  web_url: string;
  /** Whether the disk API is served. */
  disks: boolean;
  links: boolean;
  webdav: boolean;
  /** Whether users get mail. */
  mail: boolean;
  /** Whether a sign-in is accepted over this connection. */
  sign_in: boolean;
  /** Whether the connection is neither encrypted nor local. */
  insecure: boolean;
  /** The name of the OpenID Connect provider, if there is one. */
  openid?: string;
  several_tenants: boolean;
  admin_port: boolean;
}

export interface Organization extends Brand {
  stay_signed_in: boolean;
  /** Absent if the default applies. */
  password_rule?: { length: number; lower_case: boolean; upper_case: boolean; numbers: boolean; symbols: boolean };
}

interface State {
  server: Server;
  session: Session | null;
  organization?: Organization;
  key?: string;
}

/** Undefined until loadSession() has finished, and null while nobody is signed in. */
export const session = signal<Session | null | undefined>(undefined);
export const server = signal<Server | undefined>(undefined);
/** The user's tenant. Before a sign-in, it is known only if the server has no other. */
export const organization = signal<Organization | undefined>(undefined);

async function exchange(method: string, path: string, body?: unknown): Promise<void> {
  const key = sessionKey();
  const state = await sendJson<State>(method, path, { body });
  if (method === "GET" && key !== sessionKey()) return exchange(method, path); // the answer is about a replaced session
  if (state.key !== undefined) storeSessionKey(state.key);
  server.value = state.server;
  brand.value = organization.value = state.organization;
  session.value = state.session;
}

export function loadSession(): Promise<void> {
  return exchange("GET", "session");
}

let stateCheck: Promise<void> | undefined;

/** Loads the session again if the operator has changed the tenant's state. */
export function checkTenantState(): Promise<void> {
  return (stateCheck ??= sendJson<State>("GET", "session")
    .then(({ session: now }) => (now && now.tenant_state !== session.value?.tenant_state ? loadSession() : undefined))
    .catch(() => undefined) // the next check tries again
    .finally(() => (stateCheck = undefined)));
}

export type Credentials =
  | { tenant: string; user: string; password: string; code: string; stay: boolean; ask_code: true }
  | { access_key: string; secret_key: string }
  | { openid_code: string; openid_secret: string };

export function signIn(credentials: Credentials): Promise<void> {
  return exchange("POST", "session", credentials);
}

/** Ends this session. If that fails, this browser is still signed out. */
export async function signOut(): Promise<void> {
  try {
    await exchange("DELETE", "session");
  } finally {
    storeSessionKey(null);
    session.value = null;
    location.replace("#/"); // the next user may not have this page
  }
}

/** Ends the user's other sessions. */
export function changePassword(oldPassword: string, newPassword: string): Promise<void> {
  return exchange("POST", "password", { old_password: oldPassword, new_password: newPassword });
}

export function changeOrganization(changes: Partial<Omit<Organization, "password_rule">>): Promise<void> {
  return exchange("PUT", "organization", changes);
}

onTenantRefusal(() => void checkTenantState());
onSessionChange(() => {
  loadSession().catch(() => (session.value = null));
});
