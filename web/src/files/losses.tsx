// Tells how many links and shares an action would end, before the user confirms it.
import { type Query, sendJson } from "../api/http";
import type * as Disk from "../generated/disk";
import { confirm, Loaded, Notice, useLoad } from "../kit";
import { hasCode, rethrow } from "./errors";
import { t } from "./texts";

/** The body of `POST losses`. */
export interface Change {
  nodes?: string[];
  paths?: string[];
  role?: Disk.Role | "none";
  id?: string;
  group?: string;
  link_rules?: object;
}

/** The action itself reports a lack of rights. A bucket has nothing to lose. */
function noneIfRefused(error: unknown): Disk.Losses {
  return hasCode(error, "AccessDenied", "NoSuchDisk") ? { links: 0, shares: 0 } : rethrow(error);
}

const ITEMS_MAX = 10_000;

/** It changes nothing, so it is none of `ownChanges`. */
export async function lossesIn(disk: string, change: Change, signal?: AbortSignal): Promise<Disk.Losses> {
  const body = { ...change, nodes: change.nodes?.slice(0, ITEMS_MAX) };
  const first = await sendJson<Disk.Losses>("POST", `disk/${disk}/losses`, { body, signal }).catch(noneIfRefused);
  const nodes = change.nodes?.slice(ITEMS_MAX);
  if (!nodes?.length) return first;
  const rest = await lossesIn(disk, { nodes }, signal);
  return { links: first.links + rest.links, shares: first.shares + rest.shares };
}

export const LossNotice = ({ links, shares, hint }: Disk.Losses & { hint?: string }) =>
  links + shares === 0 ? null : (
    <Notice tone="warning">
      {[links > 0 && t("linksEnd", { count: links }), shares > 0 && t("sharesEnd", { count: shares }), hint]
        .filter(Boolean)
        .join(" ")}
    </Notice>
  );

/** For a dialog that asks in any case. */
export function DiskLosses({ disk, change, hint }: { disk: string; change: Change; hint?: string }) {
  const losses = useLoad((signal) => lossesIn(disk, change, signal), [disk, JSON.stringify(change)]);
  return <Loaded of={losses}>{(found) => <LossNotice {...found} hint={hint} />}</Loaded>;
}

/** Likewise, for the ids of a `user`, a `group` or a `key`. The server counts only some of the links, and no shares. */
export function AccountLosses({ of: query }: { of: Query }) {
  const losses = useLoad((signal) => sendJson<Disk.Losses>("GET", "disk/losses", { query, signal }).catch(noneIfRefused), []);
  const notice = ({ links }: Disk.Losses) => {
    const text = [links > 0 && t("someLinksEnd", { count: links }), !("key" in query) && t("lossesUncounted")].filter(Boolean);
    return text.length === 0 ? null : <Notice tone={links > 0 ? "warning" : "info"}>{text.join(" ")}</Notice>;
  };
  return <Loaded of={losses}>{notice}</Loaded>;
}

/** Asks only if the change would end something. Resolves to whether to go ahead. */
export async function acceptsLosses(disk: string, change: Change, question: { title: string; submit: string; hint: string }) {
  const losses = await lossesIn(disk, change);
  if (losses.links + losses.shares === 0) return true;
  return confirm({ ...question, danger: true, body: <LossNotice {...losses} hint={question.hint} /> });
}
