// The multipart uploads that this browser has begun, so that they can be continued after the page was closed.
import { computed, signal } from "@preact/signals";
import { readBytes } from "./transfer";

export interface Unfinished {
  bucket: string;
  isDisk: boolean;
  /** The id of its folder on a disk. A stored upload may lack it. */
  parent?: string | undefined;
  key: string;
  fingerprint: string;
  uploadId: string;
  replace: boolean;
  /** If absent, the parts are multiples of 8 MiB. */
  partBytes?: number;
}

const SAMPLE_BYTES = 64 << 10;

/** FNV-1a. */
export const hashOf = (bytes: Uint8Array) => bytes.reduce((sum, byte) => Math.imul(sum ^ byte, 16777619), 2166136261);

/** Tells files apart by size, time, and their first and last bytes. */
export async function fingerprintOf(file: File): Promise<string> {
  const sample = new Uint8Array(await readBytes(new Blob([file.slice(0, SAMPLE_BYTES), file.slice(-SAMPLE_BYTES)])));
  return `${file.size} ${file.lastModified} ${hashOf(sample)}`;
}

/** Whose uploads they are: the ARN of the signed-in user, or else they are those of a visitor. */
export const uploader = signal("visitor");
const storageKey = () => `gabion.uploads ${uploader.value}`;
const edits = signal(0);

function read(): Unfinished[] {
  try {
    const stored: unknown = JSON.parse(localStorage.getItem(storageKey()) ?? "[]");
    return Array.isArray(stored) ? (stored as Unfinished[]) : [];
  } catch {
    return [];
  }
}

export const unfinished = computed(() => (edits.value, read()));

function write(records: Unfinished[]) {
  try {
    if (records.length > 0) localStorage.setItem(storageKey(), JSON.stringify(records));
    else localStorage.removeItem(storageKey());
  } catch {
    // Without storage, an upload can be continued only while the page is open.
  }
  edits.value++;
}

export const remember = (record: Unfinished) => write([...read(), record]);
export const forget = ({ uploadId }: Unfinished) => write(read().filter((one) => one.uploadId !== uploadId));

addEventListener("storage", () => edits.value++);
