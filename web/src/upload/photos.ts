// Uploads photos without questions: one whose content is in the folder is skipped, and a name that is taken gets a number.
import type { DiskStore } from "../files/disk_store";
import { hasCode } from "../files/errors";
import { baseName, claimName, type Item, parentPath } from "../files/store";
import { limiter } from "../kit/concurrency";
import { Folders } from "./folders";
import type { Picked } from "./picking";
import { ALREADY_THERE, enqueue, type Upload } from "./queue";
import { Comparer } from "./same_content";
import { targetFor } from "./targets";
import { retrying } from "./transfer";

const NAMES_TRIED_MAX = 100;

export async function uploadPhotos(disk: DiskStore, folder: Item, picked: Picked[]) {
  const taken = new Set<string>();
  // Files of one size take turns, so that a photo that was chosen twice is found.
  const bySize = new Map(picked.map(({ file }) => [file.size, { paths: [] as string[], inTurn: limiter(1) }]));
  let prefix = folder.path;
  for await (const page of disk.list(folder, new AbortController().signal)) {
    prefix = page.folder!.path;
    for (const { name, size, path } of page.items) {
      taken.add(name);
      bySize.get(size)?.paths.push(path);
    }
  }

  const folders = new Folders(disk.name, { id: folder.id, path: prefix });
  const plain = targetFor(disk.name, folders);
  const comparer = new Comparer(disk);
  const named = new WeakSet<Upload>();
  const sendUnlessThere = async (upload: Upload, paths: string[], signal: AbortSignal) => {
    const isAmong = (some: string[]) =>
      retrying([upload], signal, async () => {
        if (some.length === 0) return false;
        const now = parentPath((await folders.placeOf(upload.path)).key);
        const present = some.map((path) => now + baseName(path));
        return comparer.isAmong(upload.file, present, signal);
      });
    if (await isAmong(paths)) throw ALREADY_THERE;
    for (let tried = 1; ; tried++) {
      if (tried > 1 || !named.has(upload)) upload.path = prefix + claimName(upload.file.name, false, taken);
      named.add(upload);
      try {
        return await plain.send(upload, signal);
      } catch (error) {
        if (!hasCode(error, "NameTaken") || tried === NAMES_TRIED_MAX) throw error;
      }
      // Another writer has taken the name, or this upload did and its response was lost.
      await plain.discard?.(upload).catch(() => undefined);
      if (await isAmong([upload.path])) return;
    }
  };
  const send = (upload: Upload, signal: AbortSignal) => {
    const { paths, inTurn } = bySize.get(upload.file.size)!;
    return inTurn(async () => {
      await sendUnlessThere(upload, paths, signal);
      paths.push(upload.path);
    });
  };
  enqueue(
    { send, discard: plain.discard },
    picked.map(({ file }) => ({ path: prefix + file.name, file, clash: "fail" })),
  );
}
