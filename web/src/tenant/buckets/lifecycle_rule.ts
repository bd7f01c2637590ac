// A lifecycle rule as the texts of a form, and back to XML.
import { xmlAll, xmlText } from "../../api/xml";
import { parseBytes } from "../../kit";
import { exactBytes, parseCount } from "../shared";
import { type Parts, element, field } from "./configuration";
import { t } from "./texts";

/** A transition. It has a date only if the stored rule has one. */
export interface Move {
  to: string;
  days: string;
  date?: string;
  keep: string;
}

export interface RuleDraft {
  id: string;
  enabled: boolean;
  prefix: string;
  larger: string;
  smaller: string;
  tags: { key: string; value: string }[];
  expiration: "" | "Days" | "Date" | "ExpiredObjectDeleteMarker";
  days: string;
  date: string;
  moves: Move[];
  oldDays: string;
  oldKeep: string;
  oldMoves: Move[];
  abortDays: string;
}

export function draftOf(rule: Element | undefined): RuleDraft {
  const text = (path: string, from = rule) => (from ? xmlText(from, path) : "");
  const all = (path: string) => (rule ? xmlAll(rule, path) : []);
  const conditions = (name: string) => [...all(`Filter/${name}`), ...all(`Filter/And/${name}`)];
  const size = (name: string) => conditions(name).map(({ textContent }) => exactBytes(Number(textContent)))[0] ?? "";
  const moveOf = (from: Element): Move => ({
    to: text("StorageClass", from),
    days: text("Days", from) || text("NoncurrentDays", from),
    date: text("Date", from).slice(0, 10) || undefined,
    keep: text("NewerNoncurrentVersions", from),
  });
  const [days, date] = [text("Expiration/Days"), text("Expiration/Date").slice(0, 10)];
  const markers = text("Expiration/ExpiredObjectDeleteMarker") === "true";
  return {
    id: text("ID"),
    enabled: text("Status") !== "Disabled",
    prefix: conditions("Prefix")[0]?.textContent ?? "",
    larger: size("ObjectSizeGreaterThan"),
    smaller: size("ObjectSizeLessThan"),
    tags: conditions("Tag").map((tag) => ({ key: text("Key", tag), value: text("Value", tag) })),
    expiration: days ? "Days" : date ? "Date" : markers ? "ExpiredObjectDeleteMarker" : "",
    days,
    date,
    moves: all("Transition").map(moveOf),
    oldDays: text("NoncurrentVersionExpiration/NoncurrentDays"),
    oldKeep: text("NoncurrentVersionExpiration/NewerNoncurrentVersions"),
    oldMoves: all("NoncurrentVersionTransition").map(moveOf),
    abortDays: text("AbortIncompleteMultipartUpload/DaysAfterInitiation"),
  };
}

function filterOf({ prefix, tags, larger, smaller }: RuleDraft): string {
  const conditions = [
    prefix && field("Prefix", prefix),
    ...tags.map(({ key, value }) => element("Tag", field("Key", key), field("Value", value))),
    larger.trim() && field("ObjectSizeGreaterThan", parseBytes(larger)),
    smaller.trim() && field("ObjectSizeLessThan", parseBytes(smaller)),
  ].filter(Boolean);
  return element("Filter", conditions.length > 1 ? element("And", ...conditions) : conditions.join(""));
}

/** Throws if a field cannot be read. */
export function partsOf(draft: RuleDraft): Parts {
  const count = (name: string, text: string, label: string) => field(name, parseCount(text, label));
  const date = (text: string) => field("Date", `${text}T00:00:00Z`);
  const keep = (text: string) => text.trim() && count("NewerNoncurrentVersions", text, t("keepNewest"));
  const part = (name: string, content: string) => ({ [name]: content && element(name, content) });
  const moves = (name: string, list: Move[], days: string) => {
    const when = (move: Move) => (move.date === undefined ? count(days, move.days, t("afterDays")) : date(move.date));
    return { [name]: list.map((move) => element(name, when(move), keep(move.keep), field("StorageClass", move.to))).join("") };
  };
  const expiration = {
    "": () => "",
    Days: () => count("Days", draft.days, t("afterDays")),
    Date: () => date(draft.date),
    ExpiredObjectDeleteMarker: () => field("ExpiredObjectDeleteMarker", true),
  }[draft.expiration]();
  const { oldDays, oldKeep, abortDays } = draft;
  if (oldKeep.trim() && !oldDays.trim()) throw new Error(t("keepNeedsDays"));
  return {
    ID: draft.id.trim() && field("ID", draft.id.trim()),
    Status: field("Status", draft.enabled ? "Enabled" : "Disabled"),
    Filter: filterOf(draft),
    ...part("Expiration", expiration),
    ...moves("Transition", draft.moves, "Days"),
    ...part(
      "NoncurrentVersionExpiration",
      oldDays.trim() && count("NoncurrentDays", oldDays, t("deleteOldAfter")) + keep(oldKeep),
    ),
    ...moves("NoncurrentVersionTransition", draft.oldMoves, "NoncurrentDays"),
    ...part("AbortIncompleteMultipartUpload", abortDays.trim() && count("DaysAfterInitiation", abortDays, t("abortAfter"))),
  };
}

/** What a rule applies to, a phrase for each condition. */
export function describeFilter({ prefix, tags, larger, smaller }: RuleDraft): string[] {
  return [
    prefix && `${prefix}…`,
    ...tags.map(({ key, value }) => `${t("tagKey")} ${key}=${value}`),
    larger && `${t("larger")} ${larger}`,
    smaller && `${t("smaller")} ${smaller}`,
  ].filter(Boolean);
}

/** What a rule does, a sentence for each action. */
export function describeActions(draft: RuleDraft): string[] {
  const when = (days: string, date?: string) => (date ? t("from", { date }) : t("after", { count: Number(days) }));
  const except = (keep: string) => keep && t("sayKeep", { count: Number(keep) });
  const { expiration, oldDays, abortDays } = draft;
  return [
    ...draft.moves.map(({ to, days, date }) => t("sayMove", { to, when: when(days, date) })),
    expiration === "ExpiredObjectDeleteMarker"
      ? t("sayMarkers")
      : expiration && t("sayExpire", { when: when(draft.days, draft.date) }),
    ...draft.oldMoves.map(({ to, days, keep }) => t("sayMoveOld", { to, when: when(days) }) + except(keep)),
    oldDays && t("sayExpireOld", { when: when(oldDays) }) + except(draft.oldKeep),
    abortDays && t("sayAbort", { when: when(abortDays) }),
  ].filter(Boolean);
}
