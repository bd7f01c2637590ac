import { ArchiveRestore, ChartPie, Trash2 } from "lucide";
import { Button, Card, confirm, Empty, Page, useLoad } from "../kit";
import { chosenDisk, DiskChoice } from "./disk_choice";
import type { DiskStore } from "./disk_store";
import { FileList } from "./list";
import { useListing } from "./listing";
import { describe, report } from "./report";
import { showSpace } from "./space";
import type { Item } from "./store";
import { t } from "./texts";

const EmptyTrash = () => (
  <Empty icon={Trash2} title={t("trashEmpty")}>
    {t("trashEmptyHint")}
  </Empty>
);

function TrashOf({ disk, disks }: { disk: DiskStore; disks: DiskStore[] }) {
  const listing = useListing((signal) => disk.trash(signal), [disk]);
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
      for (const { path, id } of items) await disk.call("DELETE", "trash", { query: { path, node: id } });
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
      title={t("trash")}
      actions={
        <>
          <DiskChoice disks={disks} />
          <Button icon={ChartPie} onClick={() => void showSpace(disk)}>
            {t("space")}
          </Button>
          {button}
        </>
      }
    >
      <FileList
        listing={listing}
        subject={disk.name}
        withPaths
        dateTitle={t("deletedAt")}
        tools={<p class="muted">{days ? t("trashDays", { count: days }) : t("trashEmptyHint")}</p>}
        empty={<EmptyTrash />}
        actions={(items) => [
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
