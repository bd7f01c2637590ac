// The page of one folder of a disk or bucket, and of a search in it.
import { CloudUpload, FolderOpen, FolderPlus, SearchX } from "lucide";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { Button, Empty, formatName, href, Menu, navigate, Page, route, TextField } from "../kit";
import { DropZone, type Picked } from "../upload/picking";
import { drained } from "../upload/queue";
import { startUploads, UploadMenu } from "../upload/start";
import { Actions } from "./actions";
import type { DiskStore } from "./disk_store";
import { contentOf } from "./download";
import { FileList } from "./list";
import { useListing } from "./listing";
import { search } from "./search";
import { ancestorsOf, baseName, type Item, mayArrange, parentPath, type Store } from "./store";
import { t } from "./texts";

const TYPING_MS = 300;

/** The text is kept in the address, so that the Back button returns to the results. */
function SearchField({ store, text }: { store: Store; text: string }) {
  const [typed, setTyped] = useState(text);
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => setTyped((before) => (before.trim() === text ? before : text)), [text]);
  useEffect(() => {
    if (typed.trim() === text) return;
    const { path, query } = route.value;
    const timer = setTimeout(() => navigate(href(path, { ...Object.fromEntries(query), q: typed.trim() }), !!text), TYPING_MS);
    return () => clearTimeout(timer);
  }, [typed]);
  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      if (event.key !== "/" || (event.target as Element).closest("input, textarea, select, dialog")) return;
      event.preventDefault();
      box.current!.querySelector("input")!.focus();
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, []);
  const label = t("searchIn", { name: store.title });
  return (
    <div ref={box} class="row grow" role="search">
      <TextField type="search" label={label} hideLabel placeholder={label} value={typed} onChange={setTyped} />
    </div>
  );
}

/** For a folder that is not open. It is listed first, to find the names that are taken. */
async function uploadInto(store: Store, folder: Item, picked: Picked[]) {
  const pages: Item[][] = [];
  for await (const { items } of store.list(folder, new AbortController().signal)) pages.push(items);
  await startUploads(store, folder.path, pages.flat(), picked);
}

export function Browser({ store, disks }: { store: Store; disks: DiskStore[] }) {
  const { query } = route.value;
  const where = { path: query.get("path") ?? "", id: query.get("folder") ?? undefined };
  const text = query.get("q")?.trim() ?? "";
  const live = store.kind === "disk" && !text;
  const subject = JSON.stringify([store.name, text || where]);
  const listing = useListing((signal) => (text ? search(store, text, signal) : store.watch(where, signal)), [subject], live);
  const { folder, items = [] } = listing;

  // A disk's folder follows the change feed. Everything else is listed again.
  const changed = useRef(listing.reload);
  changed.current = live ? () => undefined : listing.reload;
  const actions = useMemo(() => new Actions(store, disks, () => changed.current()), [store]);
  const content = useMemo(() => contentOf(store), [store]);
  useEffect(() => {
    const before = drained.peek();
    return drained.subscribe((now) => now !== before && changed.current());
  }, []);

  const path = folder?.path ?? (text ? "" : where.path);
  const titleOf = (of: string) => (of ? baseName(of) || "/" : store.title);
  const receive = folder && mayArrange(store) && ((picked: Picked[]) => startUploads(store, folder.path, items, picked));
  const folderAt = (element: Element) => {
    const id = element.closest<HTMLElement>("[data-folder]")?.dataset.folder;
    const into = id === undefined ? undefined : items.find((one) => one.id === id);
    return into && { name: into.name, onDrop: (picked: Picked[]) => uploadInto(store, into, picked) };
  };
  const ofDisk = store.share ? { label: t("sharedWithMe"), href: "#/shared" } : { label: t("disks"), href: "#/disks" };
  const top = store.kind === "bucket" ? { label: t("buckets"), href: "#/buckets" } : ofDisk;
  const breadcrumb = [
    ...(disks.some((one) => one === store && one.mine) ? [] : [top]),
    ...ancestorsOf(path).map((above) => ({ label: titleOf(above), href: store.href({ path: above }) })),
  ];
  const buttons = folder && (
    <>
      {receive && <UploadMenu receive={receive} />}
      {receive && (
        <Button icon={FolderPlus} label={t("newFolder")} onClick={() => actions.makeFolder(folder)}>
          {t("newFolder")}
        </Button>
      )}
      <Menu label={t("folderActions")} items={actions.forFolder(folder)} />
    </>
  );
  const empty = text ? (
    <Empty icon={SearchX} title={t("noResults", { text: formatName(text) })}>
      {t("noResultsHint")}
    </Empty>
  ) : (
    <Empty icon={receive ? CloudUpload : FolderOpen} title={t("emptyFolder")}>
      {receive && t("emptyHint")}
    </Empty>
  );
  return (
    <Page fill title={titleOf(path)} subtitle={!store.writable && t("readOnly")} breadcrumb={breadcrumb} actions={buttons}>
      <FileList
        {...{ listing, subject, content, empty }}
        actions={(chosen) => actions.forItems(chosen, !!text)}
        onOpen={(item) => actions.open(item)}
        onUp={path ? () => navigate(store.href({ path: parentPath(path) })) : undefined}
        onMove={store.writable ? (chosen, into) => actions.moveInto(chosen, into) : undefined}
        takesFiles={!!receive}
        withPaths={!!text}
        tools={<SearchField {...{ store, text }} />}
      />
      {receive && <DropZone name={titleOf(path)} onDrop={receive} targetAt={folderAt} />}
    </Page>
  );
}
