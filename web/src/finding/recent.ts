import { type DiskStore, entryItem } from "../files/disk_store";
import { hasCode } from "../files/errors";
import type { Item } from "../files/store";
import type * as Disk from "../generated/disk";
import { inParallel } from "../kit/concurrency";

const FILES_MAX = 30;
const PAGES_MAX = 3;

/** The files that a disk's activity names last, as they are now. `modified` is the time of that change. */
export async function* recentFiles(disk: DiskStore, signal: AbortSignal): AsyncGenerator<Item[]> {
  const seen = new Set<string>();
  const latest: Disk.Event[] = [];
  let pages = 0;
  for await (const { events } of disk.pages<{ events: Disk.Event[]; next?: string }>("activity", {}, signal)) {
    for (const event of events) {
      const { id, kind, deleted } = event.node;
      if (kind === "file" && !deleted && !seen.has(id)) latest.push(event);
      seen.add(id);
    }
    if (latest.length >= FILES_MAX || ++pages === PAGES_MAX) break;
  }
  const items: Item[] = [];
  await inParallel(latest.slice(0, FILES_MAX), 4, async ({ node, time }) => {
    try {
      const entry = await disk.call<Disk.Entry>("GET", "node", { query: { node: node.id, marks: true }, signal });
      items.push({ ...entryItem(entry), modified: Date.parse(time) });
    } catch (error) {
      if (!hasCode(error, "NoSuchKey", "AccessDenied")) throw error;
    }
  });
  yield items;
}
