import { type DiskStore, entryItem } from "../files/disk_store";
import { hasCode } from "../files/errors";
import { isSystemFile } from "../files/store";
import type * as Disk from "../generated/disk";
import { rowOf, type Source } from "./overview";

const FILES_MAX = 50;
const ROUNDS_MAX = 4;
/** The events that the first round reads from all disks together. Each further one reads three times as many. */
const FIRST_EVENTS = 100;

/** A disk's activity is read only as far back as it can add to the newest files of all disks. */
async function latestChanges(disks: DiskStore[], ...[signal, failed]: Parameters<Source>) {
  let latest: { disk: DiskStore; node: string; time: number }[] = [];
  let open = disks.map((disk) => ({ disk, seen: new Set<string>(), page: undefined as string | undefined, reached: Infinity }));
  for (let round = 0; round < ROUNDS_MAX && open.length > 0; round++) {
    const limit = Math.ceil((FIRST_EVENTS * 3 ** round) / open.length);
    const readOn = async (feed: (typeof open)[number]) => {
      const { disk, seen, page } = feed;
      feed.page = undefined;
      const { events, next } = await disk.read<{ events: Disk.Event[]; next?: string }>("activity", { page, limit }, signal);
      feed.page = next;
      for (const { node, time } of events) {
        feed.reached = Date.parse(time);
        const counts = node.kind === "file" && !node.deleted && !seen.has(node.id) && !isSystemFile(node);
        if (counts) latest.push({ disk, node: node.id, time: feed.reached });
        seen.add(node.id);
      }
    };
    await Promise.all(open.map((feed) => readOn(feed).catch((error: unknown) => failed(feed.disk, error))));
    latest = latest.sort((a, b) => b.time - a.time).slice(0, FILES_MAX);
    open = open.filter(({ page, reached }) => page && reached > (latest[FILES_MAX - 1]?.time ?? 0));
  }
  return latest;
}

/** The files that the disks' activity names last, as they are now. `modified` is the time of that change. */
export const recentFiles = (disks: DiskStore[]): Source =>
  async function* (signal, failed) {
    const rows = (await latestChanges(disks, signal, failed)).map(async ({ disk, node, time }) => {
      try {
        const entry = await disk.read<Disk.Entry>("node", { node, marks: true }, signal);
        return [rowOf(disk, { ...entryItem(entry), modified: time })];
      } catch (error) {
        if (!hasCode(error, "NoSuchKey", "AccessDenied")) failed(disk, error);
        return [];
      }
    });
    yield { items: (await Promise.all(rows)).flat(), more: false };
  };
