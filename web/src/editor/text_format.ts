// Converts between a file's bytes and the text of a text area, so that unchanged text gives the same bytes.
import { t } from "./texts";

export interface Format {
  encoding: "utf-8" | "utf-16le" | "utf-16be";
  bom: boolean;
  lineEnd: string;
}

export interface Text {
  /** Without a byte order mark. Its lines end with "\n". */
  text: string;
  format: Format;
}

const BOM = "\ufeff";

/** Throws the reason if saving could not keep the format. */
export function decodeText(bytes: Uint8Array): Text {
  const mark = (bytes[0] ?? 0) * 256 + (bytes[1] ?? 0);
  const encoding = mark === 0xfffe ? "utf-16le" : mark === 0xfeff ? "utf-16be" : "utf-8";
  let raw: string;
  try {
    raw = new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    throw new Error(t("notUnicode"));
  }
  if (raw.includes("\0")) throw new Error(t("notUnicode"));
  const [lineEnd = "\n", other] = new Set(raw.match(/\r\n?|\n/g));
  if (other) throw new Error(t("mixedLineEnds"));
  const bom = raw.startsWith(BOM);
  return { text: raw.slice(Number(bom)).replaceAll(lineEnd, "\n"), format: { encoding, bom, lineEnd } };
}

export function encodeText({ text, format: { encoding, bom, lineEnd } }: Text): Blob {
  const raw = (bom ? BOM : "") + text.replaceAll("\n", lineEnd);
  if (encoding === "utf-8") return new Blob([raw]);
  const units = new DataView(new ArrayBuffer(2 * raw.length));
  for (let index = 0; index < raw.length; index++) units.setUint16(2 * index, raw.charCodeAt(index), encoding === "utf-16le");
  return new Blob([units]);
}

/** "UTF-8 · BOM · CRLF" */
export const describeFormat = ({ encoding, bom, lineEnd }: Format) =>
  [encoding.toUpperCase(), ...(bom ? ["BOM"] : []), lineEnd.replace("\r", "CR").replace("\n", "LF")].join(" · ");
