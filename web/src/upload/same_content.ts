// Compares local files with the files of a disk, by every byte.
import { type DiskStore, entryItem } from "../files/disk_store";
import { contentOf } from "../files/download";
import { hasCode } from "../files/errors";
import type { Item } from "../files/store";
import type * as Disk from "../generated/disk";
import { formatHex } from "../kit";
import { readBytes } from "./transfer";

const HEAD_BYTES = 4096;
const RANGE_BYTES = 8 << 20;

const localBytes = async (file: File, offset: number, length: number) =>
  new Uint8Array(await readBytes(file.slice(offset, offset + length)));

function areEqual(a: Uint8Array, b: Uint8Array): boolean {
  for (let index = 0; index < a.length; index++) if (a[index] !== b[index]) return false;
  return a.length === b.length;
}

export class Comparer {
  /** The first bytes, by path. Raw photos often all have one size, and each is then compared with all the others. */
  private readonly heads = new Map<string, Uint8Array>();

  constructor(private readonly disk: DiskStore) {}

  /** Whether one of the paths has the file's content now. One that is gone or may not be read has not. */
  async isAmong(file: File, paths: string[], signal: AbortSignal): Promise<boolean> {
    const head = await localBytes(file, 0, HEAD_BYTES);
    for (const path of paths) {
      if (!areEqual(head, this.heads.get(path) ?? head)) continue;
      try {
        const item = entryItem(await this.disk.call<Disk.Entry>("GET", "node", { query: { path }, signal }));
        if (item.folder || item.size !== file.size) continue;
        if (file.size === 0) return true;
        this.heads.set(path, await this.storedBytes(item, 0, HEAD_BYTES, signal));
        if (!areEqual(head, this.heads.get(path)!)) continue;
        if (await (isSecureContext ? this.hasSameHashes(file, item, signal) : this.hasSameBytes(file, item, signal))) return true;
      } catch (error) {
        if (!hasCode(error, "NoSuchKey", "NoSuchVersion", "AccessDenied")) throw error;
      }
    }
    return false;
  }

  private async storedBytes(item: Item, offset: number, length: number, signal: AbortSignal) {
    const headers = { Range: `bytes=${offset}-${offset + length - 1}` };
    const response = await contentOf(this.disk).fetch({ ...item, version: item.revision }, headers, signal);
    return new Uint8Array(await response.arrayBuffer());
  }

  /** By the outline, since only some uploads give a file a digest. */
  private async hasSameHashes(file: File, { path, revision }: Item, signal: AbortSignal) {
    for (let offset = 0; offset < file.size;) {
      const { pieces } = await this.disk.call<{ pieces: { length: number; fingerprint: string }[] }>("GET", "outline", {
        query: { path, revision, offset },
        signal,
      });
      if (pieces.length === 0) return false;
      for (const { length, fingerprint } of pieces) {
        const hash = await crypto.subtle.digest("SHA-256", await localBytes(file, offset, length));
        if (formatHex(new Uint8Array(hash, 0, 16)) !== fingerprint) return false;
        offset += length;
      }
    }
    return true;
  }

  /** For plain HTTP, where the browser offers no hash function. */
  private async hasSameBytes(file: File, item: Item, signal: AbortSignal) {
    for (let offset = 0; offset < file.size; offset += RANGE_BYTES) {
      const stored = await this.storedBytes(item, offset, RANGE_BYTES, signal);
      if (!areEqual(stored, await localBytes(file, offset, RANGE_BYTES))) return false;
    }
    return true;
  }
}
