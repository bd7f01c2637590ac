// The page of one folder of a disk or bucket, and of a search in it.
import { CloudUpload, FilePlus, FolderOpen, FolderPlus, Search } from "lucide";
import { useEffect, useMemo, useRef } from "preact/hooks";
import { createFile, editorHref, editorOf } from "../editor/opening";
import { Button, common, Empty, href, Menu, navigate, Page, route, useLoad } from "../kit";
import { uploadPhotos } from "../upload/photos";
import { DropZone, type Picked } from "../upload/picking";
import { drained } from "../upload/queue";
import { startUploads, UploadMenu } from "../upload/start";
import { Actions } from "./actions";
import { ALL_NODES, useCompleteAddress, useRedirect } from "./address";
import { MoveNotices } from "./disk_moves";
import type { DiskStore } from "./disk_store";
import { contentOf } from "./download";
import { hasCode } from "./errors";
import { isFavorite, loadFavorites } from "./favorites";
import { FileList } from "./list";
import { useListing } from "./listing";
import { useLocks } from "./locks";
import { Marks } from "./marks";
import { askForName } from "./name_dialog";
import { NoResults, searched, SearchField, searchQuery } from "./search_field";
import { ancestorsOf, baseName, type Item, mayArrange, parentPath, type Store } from "./store";
import { t } from "./texts";

/** For a folder that is not open. It is listed first, to find the names that are taken. */
async function uploadInto(store: Store, folder: Item, picked: Picked[]) {
  const pages: Item[][] = [];
  for await (const { items } of store.list(folder, new AbortController().signal)) pages.push(items);
  await startUploads(store, folder, pages.flat(), picked);
}

function makeTextFile(disk: DiskStore, folder: Item) {
  const action = async (name: string) =>
    navigate(editorHref(disk.name, await createFile(disk, folder.id, name.includes(".") ? name : `${name}.md`)));
  void askForName({ title: t("newText"), hint: t("newTextHint"), submit: common("create"), action });
}

export function Browser({ store, disks }: { store: Store; disks: DiskStore[] }) {
  const { query } = route.value;
  const where = { path: query.get("path") ?? "", id: query.get("folder") ?? undefined };
  const text = searchQuery();
  const disk = disks.find((one) => one === store);
  const live = store.kind === "disk" && !text;
  const subject = JSON.stringify([store.name, text || where]);
  const listed = useListing((signal) => (text ? store.search(text, signal) : store.watch(where, signal)), [subject], live);
  const { folder, items = [] } = listed;
  const preview = query.get("preview");
  const lacksFile = !!preview && !!folder && listed.state === "complete" && !items.some(({ id }) => id === preview);
  const lost = !live ? [] : hasCode(listed.error, "NoSuchKey", "AccessDenied") ? ALL_NODES : lacksFile ? ["preview"] : [];
  const listing = useRedirect(lost, () => disks) ? { ...listed, state: "loading" as const, error: undefined } : listed;
  useCompleteAddress(disk, lacksFile ? undefined : folder);
  useLoad(async (signal) => disk && loadFavorites(disk, signal), [disk]);
  const locks = useLocks(disk, subject);

  // A disk's folder follows the change feed. Everything else is listed again.
  const changed = useRef(listing.reload);
  changed.current = live ? () => undefined : listing.reload;
  const actions = useMemo(() => new Actions(store, disks, () => changed.current(), listing.reload), [store]);
  const content = useMemo(() => ({ ...contentOf(store), editor: (item: Item) => editorOf(store, item) }), [store]);
  useEffect(() => {
    const before = drained.peek();
    return drained.subscribe((now) => now !== before && changed.current());
  }, []);

  const path = folder?.path ?? (text ? "" : where.path);
  const titleOf = (of: string) => (of ? baseName(of) || "/" : store.title);
  const receive = folder && mayArrange(store) && ((picked: Picked[]) => startUploads(store, folder, items, picked));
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
  const searchAll = text && disk && (
    <Button icon={Search} href={href(["search"], searched())}>
      {t("searchAll")}
    </Button>
  );
  const buttons = folder && (
    <>
      {receive && <UploadMenu receive={receive} receivePhotos={disk && ((picked) => uploadPhotos(disk, folder, picked))} />}
      {receive && (
        <Button icon={FolderPlus} label={t("newFolder")} onClick={() => actions.makeFolder(folder)}>
          {t("newFolder")}
        </Button>
      )}
      {receive && disk && (
        <Button icon={FilePlus} label={t("newText")} onClick={() => makeTextFile(disk, folder)}>
          {t("newText")}
        </Button>
      )}
      <Menu label={t("folderActions")} items={actions.forFolder(folder)} />
    </>
  );
  const notes = [!store.writable && t("readOnly"), disk?.administered && t("asAdministrator")].filter(Boolean);
  const empty = text ? (
    <NoResults />
  ) : (
    <Empty icon={receive ? CloudUpload : FolderOpen} title={t("emptyFolder")}>
      {receive && t("emptyHint")}
    </Empty>
  );
  return (
    <Page
      fill
      title={titleOf(path)}
      subtitle={
        (notes.length > 0 || folder?.marks) && (
          <span class="row">
            {notes.join(" · ")}
            {folder?.marks && <Marks marks={folder.marks} spelled />}
          </span>
        )
      }
      breadcrumb={breadcrumb}
      actions={searchAll || buttons}
    >
      {disk?.writable && <MoveNotices {...{ disk, disks }} />}
      <FileList
        {...{ listing, subject, content, empty }}
        actions={(chosen) => [...actions.forItems(chosen, !!text), locks.unlockAction(chosen)]}
        onOpen={(item) => actions.open(item)}
        onUp={path ? () => navigate(store.href({ path: parentPath(path) })) : undefined}
        onMove={store.writable ? (chosen, into) => actions.moveInto(chosen, into) : undefined}
        takesFiles={!!receive}
        withPaths={!!text}
        isStarred={(item) => isFavorite(store, item)}
        holderOf={locks.holderOf}
        tools={<SearchField label={t("searchIn", { name: store.title })} />}
      />
      {receive && <DropZone name={titleOf(path)} onDrop={receive} targetAt={folderAt} />}
    </Page>
  );
}
