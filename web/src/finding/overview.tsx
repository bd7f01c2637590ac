// Reading all of the user's disks at once. A disk that fails is reported, and does not hide the others.
import { useState } from "preact/hooks";
import type { DiskStore } from "../files/disk_store";
import { useListing } from "../files/listing";
import type { Batch, Item } from "../files/store";
import { formatName, messageOf, Notice } from "../kit";
import { t } from "./texts";

const FAILURES_SHOWN = 3;

/** Its own id includes the disk's name, as a shared folder shows the nodes of another disk. */
export interface Row extends Item {
  disk: DiskStore;
  item: Item;
}
export type DiskFailure = [disk: DiskStore, error: unknown];
export type Source = (signal: AbortSignal, failed: (...failure: DiskFailure) => void) => AsyncGenerator<Batch<Row>>;

export const rowOf = (disk: DiskStore, item: Item): Row => ({
  ...item,
  id: `${disk.name}/${item.id}`,
  place: disk.title,
  disk,
  item,
});

export const byDisk = (rows: Row[]) =>
  [...new Set(rows.map(({ disk }) => disk))].map(
    (disk) => [disk, rows.filter((row) => row.disk === disk).map(({ item }) => item)] as const,
  );

/** Yields the pages of all disks as they arrive. */
export const fromAll = (
  disks: DiskStore[],
  read: (disk: DiskStore, signal: AbortSignal) => AsyncIterable<{ items: Item[] }>,
): Source =>
  async function* (signal, failed) {
    let open = disks.map((disk) => ({ disk, pages: read(disk, signal)[Symbol.asyncIterator]() }));
    do {
      const steps = await Promise.all(open.map(({ disk, pages }) => pages.next().catch((error: unknown) => failed(disk, error))));
      const items = steps.flatMap((step, index) =>
        step && !step.done ? step.value.items.map((item) => rowOf(open[index]!.disk, item)) : [],
      );
      open = open.filter((_, index) => steps[index]?.done === false);
      yield { items, more: open.length > 0 };
    } while (open.length > 0);
  };

/** Reads `source` again when `subject` changes. With nothing but failures, the listing has failed and is not empty. */
export function useOverview(source: Source, subject: string) {
  const [failures, setFailures] = useState<DiskFailure[]>([]);
  const listing = useListing(
    (signal) => {
      setFailures([]);
      return source(signal, (...failure) => signal.aborted || setFailures((before) => [...new Map([...before, failure])]));
    },
    [subject],
  );
  const isBlank = listing.state === "complete" && listing.items?.length === 0;
  return { listing: isBlank ? { ...listing, error: failures[0]?.[1] } : listing, failures };
}

export const DiskFailures = ({ failures }: { failures: DiskFailure[] }) =>
  failures.length > 0 && (
    <Notice tone="warning" title={t("disksFailed", { count: failures.length })}>
      {failures.slice(0, FAILURES_SHOWN).map(([disk, error]) => (
        <p key={disk.name}>{`${formatName(disk.title)}: ${messageOf(error)}`}</p>
      ))}
    </Notice>
  );
