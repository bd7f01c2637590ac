// Searches the audit logs. Each node has its own, which can only be read forwards from a point in time.
import { send } from "../api/http";
import type * as Admin from "../generated/admin";
import { post } from "./api";

/** The members that the page shows: see docs/operate/monitoring.md#audit-log. */
export interface AuditRecord {
  line: string;
  node: string;
  seq: number;
  time: string;
  type: string;
  source?: string;
  tenant?: string;
  principal?: string;
  accessKey?: string;
  operation?: string;
  path?: string;
  bucket?: string;
  key?: string;
  status?: number;
  error?: string;
}

export type Selection = "changesAndFailures" | "onlyFailures" | "everything";

export interface Search {
  seconds: number;
  tenant: string;
  text: string;
  selection: Selection;
}

export interface Found {
  since: string;
  until: string;
  /** Newest first. */
  records: AuditRecord[];
  /** Older matches were dropped. */
  truncated: boolean;
  /** By node, for the logs that are not read to the end yet. */
  cursors: Map<string, string>;
  /** Nodes whose log is off or could not be read. */
  missing: string[];
  /** Nodes whose log lacks records of the period. */
  gaps: string[];
}

export const RECORDS_MAX = 2000;
/** Of 512 KiB each, over all nodes, before the operator is asked whether to continue. */
const PAGES_MAX = 60;

const READING_OPERATION = /^(get|head|list|describe|simulate|propfind|options|search)/i;
const READING_PATH = /\/(plans|ok-to-stop|audit\/records|usage|bill|policy-test)$/;

/** A record of a gap, or the line that stands for damaged ones. In a value, quotes are escaped. */
const GAP = /"type":"(gap|lost|unreadable)"/;

export const hasFailed = ({ status = 0, error }: AuditRecord) => status >= 400 || !!error;
const isChange = ({ operation, type, path = "" }: AuditRecord) =>
  !!operation && !READING_OPERATION.test(operation) && !(type === "admin" && READING_PATH.test(path));

const SELECTS: Record<Selection, (record: AuditRecord) => boolean> = {
  // Clients read all the time to learn whether an object or a setting exists.
  changesAndFailures: (record) => isChange(record) || (hasFailed(record) && record.status !== 404),
  onlyFailures: hasFailed,
  everything: () => true,
};

function matching(lines: string[], { text, selection }: Search): AuditRecord[] {
  const wanted = text.toLowerCase();
  return lines.flatMap((line) => {
    let fields: Omit<AuditRecord, "line">;
    try {
      fields = JSON.parse(line) as typeof fields;
    } catch {
      return []; // torn by a power loss; `gabion admin audit verify` reports it
    }
    if (!fields.time) return [];
    const record = { ...fields, line };
    const selected = SELECTS[selection](record);
    const contains = () => Object.values(fields).some((value) => String(value).toLowerCase().includes(wanted));
    return selected && contains() ? [record] : [];
  });
}

export async function continueSearch(search: Search, before: Found, signal: AbortSignal): Promise<Found> {
  const found = { ...before, cursors: new Map(before.cursors), missing: [...before.missing], gaps: [...before.gaps] };
  const readPage = async ([node, cursor]: [string, string]) => {
    const query = { node, cursor, since: found.since, until: found.until, tenant: search.tenant };
    const page = await post("audit/records", query).catch(() => void found.missing.push(node));
    if (page?.more) found.cursors.set(node, page.next);
    else found.cursors.delete(node);
    if (!found.gaps.includes(node) && page?.lines.some((line) => GAP.test(line))) found.gaps.push(node);
    return matching(page?.lines ?? [], search);
  };
  for (let pages = 0; found.cursors.size > 0 && pages < PAGES_MAX && !signal.aborted; pages += found.cursors.size) {
    const all = found.records.concat(...(await Promise.all([...found.cursors].map(readPage))));
    found.truncated ||= all.length > RECORDS_MAX;
    found.records = all.sort((a, b) => (a.time < b.time ? 1 : a.time > b.time ? -1 : b.seq - a.seq)).slice(0, RECORDS_MAX);
  }
  return found;
}

export async function startSearch(search: Search, signal: AbortSignal): Promise<Found> {
  const reply = await send("GET", "admin/audit");
  const logs = (JSON.parse(reply.text) as Admin.AuditLogList).items;
  // The server's clock, since the browser's may be wrong. The header is rounded down to a second.
  const now = (Date.parse(reply.headers.get("Date") ?? "") || Date.now()) + 2000;
  const isReadable = ({ state }: Admin.AuditLog) => state === "on" || state === "failing";
  const start = {
    since: new Date(now - search.seconds * 1000).toISOString(),
    until: new Date(now).toISOString(),
    records: [],
    truncated: false,
    cursors: new Map(logs.filter(isReadable).map(({ node }) => [node, ""])),
    missing: logs.filter((log) => !isReadable(log)).map(({ node }) => node),
    gaps: [],
  };
  return continueSearch(search, start, signal);
}
