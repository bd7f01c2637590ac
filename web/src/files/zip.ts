// The server zips only a whole folder of a disk. Other zips are made here, and the browser holds them until they are saved.
import { downloadZip } from "client-zip";
import { formatBytes, toast } from "../kit";
import type { Content } from "../preview/content";
import { baseName, claimName, type Item, parentPath, type Store } from "./store";
import { t } from "./texts";

const FILES_MAX = 10_000;
const BYTES_MAX = 1 << 30;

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
    if (found.size > FILES_MAX || bytes > BYTES_MAX) {
      throw new Error(t("zipTooLarge", { max: FILES_MAX, size: formatBytes(BYTES_MAX) }));
    }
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
  let failure: unknown;
  async function* entries() {
    for (const [name, item] of found) {
      const lastModified = new Date(item.modified || Date.now());
      if (item.folder) yield { name, lastModified };
      else {
        // Reading the zip reports only that it failed, and not why.
        const input = await content.fetch(item, {}, signal).catch((error: unknown) => Promise.reject((failure = error) as Error));
        yield { name, lastModified, input };
      }
    }
  }
  const zip = await downloadZip(entries())
    .blob()
    .catch((error: unknown) => Promise.reject((failure ?? error) as Error));
  const name = baseName(items.length === 1 ? items[0]!.path : parentPath(items[0]!.path)) || store.name;
  const link = Object.assign(document.createElement("a"), { href: URL.createObjectURL(zip), download: `${name}.zip` });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
