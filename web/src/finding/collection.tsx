// A list of files and folders from several disks.
import { Download } from "lucide";
import type { ComponentChildren } from "preact";
import { editorOf } from "../editor/opening";
import { Actions } from "../files/actions";
import type { DiskStore } from "../files/disk_store";
import { contentOf, download } from "../files/download";
import { isFavorite, loadFavorites } from "../files/favorites";
import { FileList } from "../files/list";
import { openPreview } from "../files/preview_address";
import type { Item } from "../files/store";
import { t as files } from "../files/texts";
import { navigate } from "../kit";
import type { Content } from "../preview/content";
import { byDisk, DiskFailures, type Row, type Source, useOverview } from "./overview";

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

/** Also loads the stars of each disk that has results. The list is of use without them. */
export const withFavorites = (source: Source): Source =>
  async function* (signal, failed) {
    const loaded = new Set<DiskStore>();
    for await (const batch of source(signal, failed)) {
      for (const { disk } of batch.items) {
        if (!loaded.has(disk)) loadFavorites(disk, signal).catch(() => undefined);
        loaded.add(disk);
      }
      yield batch;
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
  const { listing, failures } = useOverview(source, list.subject);
  const open = (row: Item) => (row.folder ? navigate((row as Row).disk.href((row as Row).item)) : openPreview(row));
  const actions = (chosen: Item[]) => {
    const rows = chosen as Row[];
    const first = rows[0]!;
    const groups = byDisk(rows);
    const downloadAll = async () => {
      for (const [disk, items] of groups) await download(disk, items);
    };
    if (groups.length > 1) return [{ label: files("download"), icon: Download, prominent: true, run: downloadAll }];
    return new Actions(first.disk, disks, listing.reload)
      .forItems(
        rows.map(({ item }) => item),
        true,
      )
      .map((action) => (action && action.label === files("open") ? { ...action, run: () => open(first) } : action));
  };
  return (
    <>
      <DiskFailures failures={failures} />
      <FileList {...list} {...{ listing, actions }} content={CONTENT} onOpen={open} isStarred={withRow(isFavorite)} withPaths />
    </>
  );
}
