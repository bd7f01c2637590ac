import type * as Disk from "../generated/disk";
import { Button, common, confirm, Dialog, Facts, formatBytes, Loaded, navigate, openDialog, Table, useLoad } from "../kit";
import type { DiskStore } from "./disk_store";
import type { Item } from "./store";
import { t } from "./texts";
import { askToDiscard, UnfinishedList } from "./unfinished";

type Part = keyof Disk.Space;

const PARTS = ["files", "versions", "trash", "uploads"] as const;
const LABELS = { files: "spaceFiles", versions: "spaceVersions", trash: "trash", uploads: "spaceUploads" } as const;

function Space({ disk, onClose }: { disk: DiskStore; onClose: () => void }) {
  const space = useLoad((signal) => disk.call<Disk.Space>("GET", "space", { signal }), []);
  const erase = (route: string, title: string) =>
    void confirm({
      title,
      body: t(route === "trash" ? "eraseBody" : "eraseVersionsBody"),
      submit: t("erase"),
      danger: true,
      action: () => disk.call("DELETE", route, { query: { all: true } }).finally(space.reload),
    });
  const showFiles = () => {
    onClose();
    navigate(disk.href({ path: "" }));
  };
  const unfinished = { disk, uploads: space.data?.uploads.largest ?? [], changed: space.reload };
  const action = (part: Part, { count }: Disk.Amount) => {
    if (count === 0) return undefined;
    if (part === "uploads") {
      return (
        <Button small onClick={() => askToDiscard(unfinished)}>
          {t("discardAll")}
        </Button>
      );
    }
    if (part === "files") {
      return (
        <Button small onClick={showFiles}>
          {t("showFiles")}
        </Button>
      );
    }
    const [route, label, title] =
      part === "trash"
        ? (["trash", "emptyTrash", "emptyTrashTitle"] as const)
        : (["history", "eraseVersions", "eraseVersionsTitle"] as const);
    return (
      disk.managed && (
        <Button small onClick={() => erase(route, t(title, { name: disk.title }))}>
          {t(label)}
        </Button>
      )
    );
  };
  return (
    <Dialog title={t("spaceOf", { name: disk.title })} size="wide" onClose={onClose}>
      <Loaded of={space}>
        {(use) => (
          <Table
            label={t("space")}
            rows={[...PARTS]}
            rowKey={(part) => part}
            columns={[
              { title: common("name"), cell: (part) => t(LABELS[part]) },
              { title: common("size"), kind: "number", cell: (part) => formatBytes(use[part].bytes) },
              { title: common("actions"), kind: "actions", cell: (part) => action(part, use[part]) },
            ]}
          />
        )}
      </Loaded>
      {unfinished.uploads.length > 0 && <UnfinishedList {...unfinished} />}
      <p class="muted small">
        {t("spaceHint")} {!disk.managed && !!(space.data?.versions.count || space.data?.trash.count) && t("spaceAskHint")}
      </p>
    </Dialog>
  );
}

export const showSpace = (disk: DiskStore) => openDialog((close) => <Space disk={disk} onClose={close} />);

function Size({ disk, folder, onClose }: { disk: DiskStore; folder: Item; onClose: () => void }) {
  const space = useLoad((signal) => disk.call<Disk.Space>("GET", "space", { query: { node: folder.id }, signal }), []);
  const amount = ({ bytes, count }: Disk.Amount) => `${formatBytes(bytes)} · ${t("itemCount", { count })}`;
  return (
    <Dialog title={t("sizeOf", { name: folder.name || disk.title })} onClose={onClose}>
      <Loaded of={space}>{(use) => <Facts facts={PARTS.map((part) => [t(LABELS[part]), amount(use[part])])} />}</Loaded>
      <p class="muted small">{t("spaceHint")}</p>
    </Dialog>
  );
}

export const showSize = (disk: DiskStore, folder: Item) => openDialog((close) => <Size {...{ disk, folder }} onClose={close} />);
