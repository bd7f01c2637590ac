import type { Item } from "../files/store";
import type { Content } from "./content";

export const TEXT_BYTES_MAX = 1 << 20;

function decodeAs(encoding: string, bytes: Uint8Array, shortened: boolean): string | undefined {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes, { stream: shortened });
  } catch {
    return undefined;
  }
}

/** The beginning of a file as text, or null if it is binary. */
export async function readText(item: Item, content: Content, signal: AbortSignal): Promise<string | null> {
  const shortened = item.size > TEXT_BYTES_MAX;
  const response = await content.fetch(item, { Range: `bytes=0-${TEXT_BYTES_MAX - 1}` }, signal);
  const bytes = new Uint8Array(await response.arrayBuffer());
  const mark = (bytes[0] ?? 0) * 256 + (bytes[1] ?? 0);
  if (mark === 0xfffe || mark === 0xfeff) return decodeAs(mark === 0xfffe ? "utf-16le" : "utf-16be", bytes, shortened) ?? null;
  if (bytes.includes(0)) return null;
  const utf8 = decodeAs("utf-8", bytes, shortened);
  if (utf8 !== undefined) return utf8;
  // Western text often is valid GB18030 too. But its accented letters stand alone, while Chinese comes in runs of high bytes.
  const western = new TextDecoder("windows-1252").decode(bytes);
  return (/[^\p{ASCII}]{4}/u.test(western) && decodeAs("gb18030", bytes, shortened)) || western;
}
