// Zips of a selection or from a bucket. The browser holds them until they are saved.
import { ApiError } from "../api/http";
import { formatBytes, toast } from "../kit";
import type { Content } from "../preview/content";
import { baseName, claimName, type Item, parentPath, type Store } from "./store";
import { t } from "./texts";
import { ZipWriter } from "./zip_writer";

const FILES_MAX = 10_000;
const BYTES_MAX = 1 << 30;

const tooLarge = () => new ApiError(0, "ZipTooLarge", t("zipTooLarge", { max: FILES_MAX, size: formatBytes(BYTES_MAX) }));

/** Keys may contain "..", and characters that Windows forbids. */
const portable = (name: string) => name.replace(/[\p{Cc}\\/:*?"<>|]|[. ]$/gu, "_") || "_";

/** The items with everything below them, by their paths in the zip. */
async function gather(store: Store, items: Item[], signal: AbortSignal): Promise<Map<string, Item>> {
  const found = new Map<string, Item>();
  let bytes = 0;
  const add = async (item: Item, prefix: string, taken: Set<string>) => {
    const path = prefix + claimName(portable(item.name), item.folder, taken) + (item.folder ? "/" : "");
    found.set(path, item);
    bytes += item.size;
    if (found.size > FILES_MAX || bytes > BYTES_MAX) throw tooLarge();
    if (!item.folder) return;
    const names = new Set<string>();
    for await (const batch of store.list(item, signal)) for (const child of batch.items) await add(child, path, names);
  };
  const names = new Set<string>();
  for (const item of items) await add(item, "", names);
  return found;
}

export async function downloadZipOf(store: Store, items: Item[], content: Content): Promise<void> {
  const { signal } = new AbortController();
  const found = await gather(store, items, signal);
  toast(t("zipping"));
  const zip = new ZipWriter();
  let bytes = 0;
  for (const [path, item] of found) {
    const blob = item.folder ? undefined : await (await content.fetch(item, {}, signal)).blob();
    bytes += blob?.size ?? 0; // a file may have grown since it was listed
    if (bytes > BYTES_MAX) throw tooLarge();
    await zip.add(path, new Date(item.modified || Date.now()), blob);
  }
  const name = baseName(items.length === 1 ? items[0]!.path : parentPath(items[0]!.path)) || store.name;
  const link = Object.assign(document.createElement("a"), { href: URL.createObjectURL(zip.finish()), download: `${name}.zip` });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
