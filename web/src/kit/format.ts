import { language } from "../i18n";
import { t } from "./texts";

/** RFC 3339 text, milliseconds since 1970, or a date. */
export type Moment = string | number | Date;

export const formatNumber = (value: number, digits = 0) =>
  value.toLocaleString(language.value, { maximumFractionDigits: digits });

export const formatPercent = (fraction: number, digits = 0) => `${formatNumber(fraction * 100, digits)}%`;

export function formatBytes(bytes: number): string {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];
  let unit = 0;
  for (; Math.abs(bytes) >= 1023.5 && unit < units.length - 1; unit++) bytes /= 1024;
  return `${formatNumber(bytes, unit > 0 && Math.abs(bytes) < 100 ? 1 : 0)} ${units[unit]}`;
}

/** Reads "1.5GB" (powers of 1000), "2 GiB" or "2G" (powers of 1024) and "1,000". Throws an error that a form can show. */
export function parseBytes(text: string): number {
  const match = /^((?:\d{1,3}(?:,\d{3})+|\d*)(?:\.\d+)?)\s*(?:([kmgtp])(i?)(b?)|b|bytes?)?$/.exec(
    text.normalize("NFKC").trim().toLowerCase(),
  );
  const [, digits = "", prefix = " ", binary, b] = match ?? [];
  const bytes = Math.round(Number(digits.replaceAll(",", "")) * (b && !binary ? 1000 : 1024) ** " kmgtp".indexOf(prefix));
  if (!digits || !Number.isSafeInteger(bytes)) throw new Error(t("badSize", { text: text.trim() }));
  return bytes;
}

/** As parseBytes, but rejects a number other than 0 without a unit: a quota of "50" is rarely meant in bytes. */
export function parseLimit(text: string): number {
  const bytes = parseBytes(text);
  const plain = text.normalize("NFKC").trim();
  if (/\d$/.test(plain) && /[1-9]/.test(plain)) throw new Error(t("noUnit", { text: plain }));
  return bytes;
}

const dateFormats = new Map<string, Intl.DateTimeFormat>();

function formatMoment(moment: Moment, timeStyle?: "short" | "medium"): string {
  const date = new Date(moment);
  if (Number.isNaN(date.getTime())) return "–";
  const key = `${language.value} ${timeStyle}`;
  const format = dateFormats.get(key) ?? new Intl.DateTimeFormat(language.value, { dateStyle: "medium", timeStyle });
  dateFormats.set(key, format);
  return format.format(date);
}

export const formatDate = (moment: Moment) => formatMoment(moment);
export const formatDateTime = (moment: Moment, seconds = false) => formatMoment(moment, seconds ? "medium" : "short");

function largestUnit(seconds: number): [number, "day" | "hour" | "minute" | "second"] {
  const size = Math.abs(seconds);
  if (size >= 2 * 86400) return [seconds / 86400, "day"];
  if (size >= 5400) return [seconds / 3600, "hour"];
  return size >= 90 ? [seconds / 60, "minute"] : [seconds, "second"];
}

/** "5 minutes" */
export function formatDuration(seconds: number): string {
  const [value, unit] = largestUnit(seconds);
  return Math.round(value).toLocaleString(language.value, { style: "unit", unit, unitDisplay: "long" });
}

/** "5 minutes ago", "in 3 days" */
export function formatRelative(moment: Moment): string {
  const [value, unit] = largestUnit((new Date(moment).getTime() - Date.now()) / 1000);
  if (Number.isNaN(value)) return "–";
  return new Intl.RelativeTimeFormat(language.value, { numeric: "auto" }).format(Math.round(value), unit);
}

/** Makes control characters and those that reorder text visible, so that a name cannot pose as another. */
export const formatName = (name: string) =>
  name.replace(/[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`);

/** The sentence to show for anything that was thrown. */
export function messageOf(error: unknown): string {
  if (error instanceof TypeError && /fetch|load failed/i.test(error.message)) return t("unreachable");
  const code = error instanceof Error && "code" in error && error.code;
  if (code === "NetworkError") return t("unreachable");
  if (code === "AccountReadOnly" || code === "AccountProblem") return t(code);
  return error instanceof Error ? error.message : String(error);
}

export const formatHex = (bytes: Uint8Array) => [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("");
