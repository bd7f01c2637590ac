// The multipart uploads that this browser has begun, so that they can be continued after the page was closed.
import { computed, signal } from "@preact/signals";
import { session } from "../api/session";
import { readBytes } from "./transfer";

export interface Unfinished {
  bucket: string;
  isDisk: boolean;
  /** The id of its folder on a disk. Earlier releases stored none. */
  parent?: string | undefined;
  key: string;
  fingerprint: string;
  uploadId: string;
  replace: boolean;
}

const SAMPLE_BYTES = 64 << 10;

/** Tells files apart by size, time, and their first and last bytes. */
export async function fingerprintOf(file: File): Promise<string> {
  const sample = new Uint8Array(await readBytes(new Blob([file.slice(0, SAMPLE_BYTES), file.slice(-SAMPLE_BYTES)])));
  const hash = sample.reduce((sum, byte) => Math.imul(sum ^ byte, 16777619), 2166136261); // FNV-1a
  return `${file.size} ${file.lastModified} ${hash}`;
}

const storageKey = () => `gabion.uploads ${session.value?.arn}`;
const edits = signal(0);

function read(): Unfinished[] {
  try {
    const stored: unknown = JSON.parse(localStorage.getItem(storageKey()) ?? "[]");
    return Array.isArray(stored) ? (stored as Unfinished[]) : [];
  } catch {
    return [];
  }
}

/** Those of the signed-in user. */
export const unfinished = computed(() => (edits.value, read()));

function write(records: Unfinished[]) {
  if (records.length > 0) localStorage.setItem(storageKey(), JSON.stringify(records));
  else localStorage.removeItem(storageKey());
  edits.value++;
}

export const remember = (record: Unfinished) => write([...read(), record]);
export const forget = ({ uploadId }: Unfinished) => write(read().filter((one) => one.uploadId !== uploadId));

addEventListener("storage", () => edits.value++);
