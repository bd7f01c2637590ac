import type { Item } from "../files/store";
import type { Content } from "./content";

export const TEXT_BYTES_MAX = 1 << 20;

export const ENCODINGS = [
  "utf-8",
  "utf-16le",
  "utf-16be",
  "gb18030",
  "big5",
  "shift_jis",
  "euc-jp",
  "euc-kr",
  "windows-1252",
  "windows-1250",
  "windows-1251",
  "koi8-r",
] as const;
export type Encoding = (typeof ENCODINGS)[number];

const SAMPLE_BYTES = 64 << 10;

export async function readStart(item: Item, content: Content, signal: AbortSignal): Promise<Uint8Array> {
  const response = await content.fetch(item, { Range: `bytes=0-${TEXT_BYTES_MAX - 1}` }, signal);
  return new Uint8Array(await response.arrayBuffer());
}

/** If `shortened`, the last character may be incomplete. */
export const decode = (bytes: Uint8Array, encoding: Encoding, shortened: boolean, fatal = false) =>
  new TextDecoder(encoding, { fatal }).decode(bytes, { stream: shortened });

function isValid(bytes: Uint8Array, encoding: Encoding, shortened: boolean): boolean {
  try {
    decode(bytes, encoding, shortened, true);
    return true;
  } catch {
    return false;
  }
}

/** The share of the characters beyond ASCII that match `pattern`. */
const shareOf = (text: string, pattern: RegExp) => (text.match(pattern)?.length ?? 0) / (text.match(/\P{ASCII}/gu)?.length ?? 1);

/** The share of two-byte characters whose second byte is in the range of ASCII. */
function shareOfLowTrails(bytes: Uint8Array): number {
  let pairs = 0;
  let low = 0;
  for (let index = 0; index + 1 < bytes.length; index++) {
    if (bytes[index]! < 0x80) continue;
    pairs++;
    if (bytes[++index]! < 0x80) low++;
  }
  return low / pairs;
}

/** Undefined if the bytes are not text. */
export function guessEncoding(bytes: Uint8Array, shortened: boolean): Encoding | undefined {
  const valid = (encoding: Encoding) => (isValid(bytes, encoding, shortened) ? encoding : undefined);
  const mark = (bytes[0] ?? 0) * 256 + (bytes[1] ?? 0);
  if (mark === 0xfffe || mark === 0xfeff) return valid(mark === 0xfffe ? "utf-16le" : "utf-16be");
  if (bytes.includes(0)) return undefined;
  if (valid("utf-8")) return "utf-8";
  const sample = bytes.subarray(bytes.findIndex((byte) => byte >= 0x80)).subarray(0, SAMPLE_BYTES);
  const read = (encoding: Encoding) => decode(sample, encoding, true);
  if (valid("shift_jis") && shareOf(read("shift_jis"), /[ぁ-ヺ]/g) > 0.2) return "shift_jis";
  // Western text often is valid in the other encodings too. But its accented letters stand alone, and not in runs.
  if (!/\P{ASCII}{4}/u.test(read("windows-1252"))) return "windows-1252";
  // Lowercase Cyrillic has the bytes from E0, with which few common Chinese characters begin.
  if (shareOf(read("windows-1251"), /[а-я]/g) > 0.7) return "windows-1251";
  // Both bytes of the common simplified characters are above ASCII.
  return (shareOfLowTrails(sample) > 0.15 ? valid("big5") : undefined) ?? valid("gb18030") ?? "windows-1252";
}
