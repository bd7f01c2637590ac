// A list of files and folders from several disks.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { editorOf } from "../editor/opening";
import { Actions } from "../files/actions";
import type { DiskStore } from "../files/disk_store";
import { contentOf } from "../files/download";
import { isFavorite, loadFavorites } from "../files/favorites";
import { FileList } from "../files/list";
import { useListing } from "../files/listing";
import { openPreview } from "../files/preview_address";
import type { Batch, Item } from "../files/store";
import { t as files } from "../files/texts";
import { formatName, messageOf, navigate, Notice } from "../kit";
import type { Content } from "../preview/content";
import { t } from "./texts";

const DISKS_AT_ONCE = 3;
const FAILURES_SHOWN = 3;

export type Source = (disk: DiskStore, signal: AbortSignal) => AsyncGenerator<Item[]>;

/** Its own id includes the disk's name, as a shared folder shows the nodes of another disk. */
interface Row extends Item {
  disk: DiskStore;
  item: Item;
}

/** Calls `use` with what a row of the list stands for. */
const withRow =
  <Rest extends unknown[], Result>(use: (disk: DiskStore, item: Item, ...rest: Rest) => Result) =>
  (row: Item, ...rest: Rest) =>
    use((row as Row).disk, (row as Row).item, ...rest);

const CONTENT: Content = {
  url: withRow((disk, item, signal) => contentOf(disk).url(item, signal)),
  fetch: withRow((disk, item, headers, signal) => contentOf(disk).fetch(item, headers, signal)),
  download: withRow((disk, item) => contentOf(disk).download(item)),
  rendition: withRow((disk, item, wanted, signal) => contentOf(disk).rendition!(item, wanted, signal)),
  pdfUrl: withRow((disk, item, signal) => contentOf(disk).pdfUrl!(item, signal)),
  editor: withRow(editorOf),
};

/** Yields pages as they arrive. A disk that fails is reported, and does not hide the others. */
async function* gather(
  disks: DiskStore[],
  source: Source,
  signal: AbortSignal,
  failed: (text: string) => void,
): AsyncGenerator<Batch> {
  const waiting = [...disks];
  async function* work() {
    for (let next; !signal.aborted && (next = waiting.shift());) {
      const disk = next;
      try {
        for await (const items of source(disk, signal)) {
          yield items.map((item): Row => ({ ...item, id: `${disk.name}/${item.id}`, place: disk.title, disk, item }));
        }
      } catch (error) {
        if (!signal.aborted) failed(`${formatName(disk.title)}: ${messageOf(error)}`);
      }
    }
  }
  const step = async (worker: AsyncGenerator<Row[], void>) => ({ worker, page: await worker.next() });
  const running = new Map(Array.from({ length: DISKS_AT_ONCE }, work).map((worker) => [worker, step(worker)]));
  while (running.size > 0) {
    const { worker, page } = await Promise.race(running.values());
    if (page.done) running.delete(worker);
    else {
      running.set(worker, step(worker));
      yield { items: page.value, more: true };
    }
  }
  yield { items: [], more: false };
}

/** Also loads the stars of each disk that has results. The list is of use without them. */
export const withFavorites = (source: Source): Source =>
  async function* (disk, signal) {
    let stars;
    for await (const items of source(disk, signal)) {
      if (items.length > 0) stars ??= loadFavorites(disk, signal).catch(() => undefined);
      yield items;
    }
  };

interface Props {
  disks: DiskStore[];
  source: Source;
  /** The disks are read again when it changes. */
  subject: string;
  dateTitle?: string;
  tools?: ComponentChildren;
  empty: ComponentChildren;
}

export function Collection({ disks, source, ...list }: Props) {
  const [failures, setFailures] = useState<string[]>([]);
  const listing = useListing(
    (signal) => {
      setFailures([]);
      return gather(disks, source, signal, (text) => setFailures((before) => [...before, text]));
    },
    [list.subject],
  );
  const open = (row: Item) => (row.folder ? navigate((row as Row).disk.href((row as Row).item)) : openPreview(row));
  const actions = (chosen: Item[]) => {
    const rows = chosen as Row[];
    const first = rows[0]!;
    if (rows.some(({ disk }) => disk !== first.disk)) return [];
    return new Actions(first.disk, disks, listing.reload)
      .forItems(
        rows.map(({ item }) => item),
        true,
      )
      .map((action) => (action && action.label === files("open") ? { ...action, run: () => open(first) } : action));
  };
  return (
    <>
      {failures.length > 0 && (
        <Notice tone="warning" title={t("disksFailed", { count: failures.length })}>
          {failures.slice(0, FAILURES_SHOWN).map((text) => (
            <p key={text}>{text}</p>
          ))}
        </Notice>
      )}
      <FileList {...list} {...{ listing, actions }} content={CONTENT} onOpen={open} isStarred={withRow(isFavorite)} withPaths />
    </>
  );
}
