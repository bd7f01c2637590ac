// What the file pages need of the editor, which is loaded only when it opens.
import type { DiskStore } from "../files/disk_store";
import type { Item, Store } from "../files/store";
import { formatHex, href } from "../kit";
import { kindOf } from "../preview/kinds";

/** The most that the operation `put` takes. */
export const EDITED_BYTES_MAX = 1 << 20;

export const editorHref = (disk: string, node: string) => href(["edit", disk, node]);

/** The editor's address, if the item may be editable text. Only its content can tell. */
export function editorOf(store: Store, item: Item): string | undefined {
  const mayBeText = ["text", "markdown", "other"].includes(kindOf(item)) && item.size <= EDITED_BYTES_MAX;
  return mayBeText && store.kind === "disk" && store.writable && !item.version ? editorHref(store.name, item.id) : undefined;
}

/** Fails if the name is taken. `data` is in base64. Returns the file's id. */
export async function createFile(disk: DiskStore, parent: string, name: string, data = ""): Promise<string> {
  const node = formatHex(crypto.getRandomValues(new Uint8Array(16)));
  await disk.runOne({ op: "put", node, parent, name, data });
  return node;
}
