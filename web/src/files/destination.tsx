// The dialog that moves or copies items to a folder that the user chooses.
import { ChevronRight, CornerLeftUp, FolderPlus } from "lucide";
import { useMemo, useState } from "preact/hooks";
import { Button, common, Failure, FormDialog, Icon, Loading, Name, Select, useLoad } from "../kit";
import { KindIcon } from "../preview/thumbnail";
import { listBuckets } from "./bucket_store";
import { MovePlan } from "./disk_moves";
import { DiskStore } from "./disk_store";
import { useListing, useSorted } from "./listing";
import { DiskLosses } from "./losses";
import { askForName } from "./name_dialog";
import { describe, report } from "./report";
import { claimName, type Item, mayArrange, parentPath, type Store } from "./store";
import { t } from "./texts";

const FOLDERS_STEP = 200;

interface Props {
  action: "move" | "copy";
  from: Store;
  disks: Store[];
  items: Item[];
  onClose: () => void;
}

export function Destination({ action, from, disks, items, onClose }: Props) {
  const start = { store: from, path: parentPath(items[0]!.path), limit: FOLDERS_STEP };
  const [{ store, path, limit }, setPlace] = useState(start);
  const goTo = (next: Store, to: string) => setPlace({ store: next, path: to, limit: FOLDERS_STEP });
  const isBucket = (one: Store) => !disks.some(({ name }) => name === one.name);
  const buckets = useLoad(async (signal) => (from.kind === "bucket" ? (await listBuckets(signal)).filter(isBucket) : disks), []);
  const stores = buckets.data ?? [from];
  const listing = useListing((signal) => store.list({ path }, signal), [store, path]);
  const folders = useSorted(
    useMemo(() => {
      const chosen = new Set(store.name === from.name ? items.map(({ id }) => id) : []);
      return listing.items?.filter((item) => item.folder && !chosen.has(item.id));
    }, [listing.items]),
    { by: "name", descending: false },
  );
  const isHere = (item: Item) => store.name === from.name && parentPath(item.path) === path;
  const moving = action === "move" ? items.filter((item) => !isHere(item)) : items;
  const across = action === "move" && store instanceof DiskStore && store.name !== from.name ? store : undefined;
  const plan = useLoad(
    async (signal) => listing.folder && (await across?.moveFrom(from, items, listing.folder, true, signal))?.plan,
    [across, listing.folder],
  );
  const isPlanning = !!across && !plan.data && !plan.error;

  const makeFolder = () => {
    const action = async (name: string) => {
      await store.makeFolder(listing.folder!, name);
      goTo(store, `${path}${name}/`);
    };
    void askForName({ title: t("newFolder"), submit: common("create"), action });
  };
  const onSubmit = async () => {
    // A copy gets a number if its name is taken. A move fails then, as the user may not expect the other file.
    const taken = new Set(listing.items?.map(({ name }) => name));
    const nameOf = (item: Item) => (action === "copy" ? claimName(item.name, item.folder, taken) : item.name);
    const transfers = moving.map((item) => ({ item, name: nameOf(item) }));
    report(action === "move" ? "moved" : "copied", moving, await store[action](from, transfers, listing.folder!));
  };
  return (
    <FormDialog
      title={t(`${action}Title`, { what: describe(items) })}
      submit={t(`${action}Here`)}
      disabled={!listing.folder || !store.writable || moving.length === 0 || isPlanning}
      {...{ onClose, onSubmit }}
    >
      {stores.length > 1 && (
        <Select
          label={t(from.kind)}
          value={store.name}
          options={stores.filter((one) => one.writable || one.name === from.name).map((one) => [one.name, one.title])}
          onChange={(name) =>
            goTo(
              stores.find((one) => one.name === name)!,
              "",
            )
          }
        />
      )}
      <div class="destination">
        <header>
          <Button
            kind="quiet"
            icon={CornerLeftUp}
            label={t("up")}
            disabled={!path}
            onClick={() => goTo(store, parentPath(path))}
          />
          <strong class="grow">
            <Name>{`${store.title}/${path}`.slice(0, -1).replaceAll("/", " / ")}</Name>
          </strong>
          <Button
            kind="quiet"
            icon={FolderPlus}
            label={t("newFolder")}
            disabled={!listing.folder || !mayArrange(store)}
            onClick={makeFolder}
          >
            {t("newFolder")}
          </Button>
        </header>
        <div>
          {folders.slice(0, limit).map((folder) => (
            <button key={folder.id} type="button" onClick={() => goTo(store, folder.path)}>
              <KindIcon item={folder} />
              <Name>{folder.name}</Name>
              <Icon of={ChevronRight} />
            </button>
          ))}
          {folders.length > limit && (
            <button type="button" onClick={() => setPlace({ store, path, limit: limit + FOLDERS_STEP })}>
              {common("showMore")}
            </button>
          )}
          {listing.error ? (
            <Failure error={listing.error} retry={listing.reload} />
          ) : listing.state === "loading" ? (
            <Loading />
          ) : (
            folders.length === 0 && <p class="muted">{t("noFolders")}</p>
          )}
        </div>
      </div>
      {across && (isPlanning ? <Loading /> : <MovePlan of={plan} />)}
      {across && <DiskLosses disk={from.name} change={{ nodes: items.map(({ id }) => id) }} />}
    </FormDialog>
  );
}
