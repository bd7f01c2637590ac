// Reads and writes the file of an editor.
import { type DiskStore, entryItem } from "../files/disk_store";
import { contentOf } from "../files/download";
import { hasCode } from "../files/errors";
import { claimName } from "../files/store";
import type * as Disk from "../generated/disk";
import { formatBytes } from "../kit";
import { base64Of } from "../upload/targets";
import type { Draft } from "./drafts";
import { createFile, EDITED_BYTES_MAX } from "./opening";
import { decodeText, encodeText, type Text } from "./text_format";
import { t } from "./texts";

const ATTEMPTS = 3;

function checkSize(bytes: number) {
  if (bytes > EDITED_BYTES_MAX) throw new Error(t("tooLarge", { size: formatBytes(EDITED_BYTES_MAX) }));
}

function dataOf(text: Text): Promise<string> {
  const bytes = encodeText(text);
  checkSize(bytes.size);
  if (text.text.includes("\0")) throw new Error(t("hasNul"));
  return base64Of(bytes);
}

/** The entry is read first, so a write that names its revision fails if the text is out of date. */
export async function readText(disk: DiskStore, node: string, signal = new AbortController().signal) {
  const entry = await disk.call<Disk.Entry>("GET", "node", { query: { node }, signal });
  if (entry.kind === "folder") throw new Error(t("notUnicode"));
  checkSize(entry.size ?? 0);
  const response = await contentOf(disk).fetch(entryItem(entry), {}, signal);
  checkSize(Number(response.headers.get("Content-Length")));
  return { entry, ...decodeText(new Uint8Array(await response.arrayBuffer())) };
}

/** Writes the draft, wherever its file has moved, if that still has the text `expected`. Otherwise returns the file's text. */
export async function saveText(disk: DiskStore, { node, text }: Draft, expected: string): Promise<string | undefined> {
  for (let attempt = 1; ; attempt++) {
    const current = await readText(disk, node);
    if (current.text === text) return undefined; // such as after a save whose response was lost
    if (current.text !== expected) return current.text;
    const { parent, name, revision, mode, content_type } = current.entry;
    const data = await dataOf({ text, format: current.format });
    try {
      await disk.runOne({ op: "put", node, parent: parent!, name, if_revision: revision, mode, content_type, data });
      return undefined;
    } catch (error) {
      if (attempt === ATTEMPTS || !hasCode(error, "StaleRevision", "NodeMoved", "ParentMoved")) throw error;
    }
  }
}

/** Writes the draft under a free name in its folder, or at the top of the disk if that is gone. Returns the new file's id. */
export async function saveCopy(disk: DiskStore, draft: Draft): Promise<string> {
  const taken = new Set<string>();
  try {
    for await (const { items } of disk.list({ id: draft.parent, path: "" }, new AbortController().signal)) {
      for (const { name } of items) taken.add(name);
    }
  } catch (error) {
    if (draft.parent === "root" || !hasCode(error, "NoSuchKey")) throw error;
    return saveCopy(disk, { ...draft, parent: "root" });
  }
  return createFile(disk, draft.parent, claimName(draft.name, false, taken), await dataOf(draft));
}

export function downloadDraft(draft: Draft) {
  const href = URL.createObjectURL(encodeText(draft));
  Object.assign(document.createElement("a"), { href, download: draft.name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
