import { ArchiveRestore, ChartPie, FolderOpen, Trash2 } from "lucide";
import { Button, Card, confirm, Empty, href, navigate, Page, route, toast, useLoad } from "../kit";
import { chosenDisk, DiskChoice } from "./disk_choice";
import type { DiskStore } from "./disk_store";
import { FileList } from "./list";
import { useListing } from "./listing";
import { describe, report } from "./report";
import { showSpace } from "./space";
import { ancestorsOf, baseName, type Item } from "./store";
import { t } from "./texts";

const EmptyTrash = () => (
  <Empty icon={Trash2} title={t("trashEmpty")}>
    {t("trashEmptyHint")}
  </Empty>
);

function TrashOf({ disk, disks }: { disk: DiskStore; disks: DiskStore[] }) {
  // `top` is the item of the trash that was opened, and `path` the folder in it that is shown.
  const { path, top = path, deletion = "" } = Object.fromEntries(route.value.query);
  const listing = useListing((signal) => disk.trash(path ? { path, deletion } : {}, signal), [disk, path, deletion]);
  const whole = href(["trash"], { disk: disk.name });
  const inside = (folder: string, of: string) =>
    href(["trash"], { disk: disk.name, top: top ?? folder, path: folder, deletion: of });
  const open = (item: Item) => item.folder && navigate(inside(item.path, item.revision));
  const above = ancestorsOf(path ?? "")
    .filter((one) => one.startsWith(top!))
    .map((one) => ({ label: baseName(one), href: inside(one, deletion) }));
  const restoreAll = async () => {
    await disk.runOne({ op: "restore", path: path!, deletion }).finally(listing.reload);
    toast(t("restoredAll"));
    navigate(whole);
  };
  const days = useLoad(async () => disk.managed && (await disk.settings()).history_days, [disk]).data;
  const erase = (title: string, action: () => Promise<unknown>) =>
    void confirm({
      title,
      body: t("eraseBody"),
      submit: t("erase"),
      danger: true,
      action: () => action().finally(listing.reload),
    });
  const eraseItems = (items: Item[]) =>
    erase(t("eraseTitle", { what: describe(items) }), async () => {
      for (const { path, id, revision } of items)
        await disk.call("DELETE", "trash", { query: { path, node: id, deletion: revision } });
    });
  const eraseAll = () =>
    erase(t("emptyTrashTitle", { name: disk.title }), () => disk.call("DELETE", "trash", { query: { all: true } }));
  const restore = async (items: Item[]) => report("restored", items, await disk.restore(items).finally(listing.reload));
  const button = disk.managed && (
    <Button icon={Trash2} disabled={!listing.items?.length} onClick={eraseAll}>
      {t("emptyTrash")}
    </Button>
  );
  return (
    <Page
      fill
      title={path ? baseName(path) : t("trash")}
      breadcrumb={path ? [{ label: t("trash"), href: whole }, ...above] : []}
      actions={
        path ? (
          disk.writable && (
            <Button icon={ArchiveRestore} onClick={restoreAll}>
              {t("restoreAll")}
            </Button>
          )
        ) : (
          <>
            <DiskChoice disks={disks} />
            <Button icon={ChartPie} onClick={() => void showSpace(disk)}>
              {t("space")}
            </Button>
            {button}
          </>
        )
      }
    >
      <FileList
        listing={listing}
        subject={`${disk.name}/${path}`}
        onOpen={open}
        opens={(item) => item.folder}
        withPaths={!path}
        dateTitle={t("deletedAt")}
        tools={
          <p class="muted">
            {days ? t("trashDays", { count: days }) : t("trashEmptyHint")} {t("restoreShares")}
          </p>
        }
        empty={
          path ? (
            <Empty icon={FolderOpen} title={t("nothingDeleted")}>
              {t("nothingDeletedHint")}
            </Empty>
          ) : (
            <EmptyTrash />
          )
        }
        actions={(items) => [
          items.length === 1 && items[0]!.folder && { label: t("open"), icon: FolderOpen, run: () => open(items[0]!) },
          disk.writable && { label: t("restore"), icon: ArchiveRestore, prominent: true, run: () => restore(items) },
          disk.managed && {
            label: t("erase"),
            icon: Trash2,
            key: "Delete",
            prominent: true,
            danger: true,
            run: () => eraseItems(items),
          },
        ]}
      />
    </Page>
  );
}

export function Trash({ disks }: { disks: DiskStore[] }) {
  const disk = chosenDisk(disks);
  if (disk) return <TrashOf {...{ disk, disks }} />;
  return (
    <Page title={t("trash")}>
      <Card>
        <EmptyTrash />
      </Card>
    </Page>
  );
}
