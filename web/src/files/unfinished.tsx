// A disk's unfinished uploads, which take room in its quotas until they are discarded.
import { s3 } from "../api/s3";
import type * as Disk from "../generated/disk";
import { Button, common, confirm, formatBytes, formatRelative, Name, Table } from "../kit";
import type { DiskStore } from "./disk_store";
import { hasCode, rethrow } from "./errors";
import { authorOf } from "./person";
import { t } from "./texts";

interface Props {
  disk: DiskStore;
  uploads: Disk.UnfinishedUpload[];
  changed: () => void;
}

/** Only the listed uploads are discarded, not those that have begun since. */
export function askToDiscard({ disk, uploads, changed }: Props) {
  const discard = async () => {
    for (const { path, upload } of uploads) {
      await s3("DELETE", disk.name, { key: path, query: { uploadId: upload } }).catch(
        (error: unknown) => hasCode(error, "NoSuchUpload") || rethrow(error),
      );
    }
  };
  void confirm({
    title: t("discardTitle", { count: uploads.length }),
    body: t("discardBody"),
    submit: t("discard"),
    danger: true,
    action: () => discard().finally(changed),
  });
}

export function UnfinishedList(props: Props) {
  const describe = (one: Disk.UnfinishedUpload) => (
    <>
      <Name>{one.path}</Name>
      <div class="muted small">
        {[authorOf(one), t("lastActive", { time: formatRelative(one.last_active) })].filter(Boolean).join(" · ")}
      </div>
    </>
  );
  const button = (one: Disk.UnfinishedUpload) => (
    <Button small onClick={() => askToDiscard({ ...props, uploads: [one] })}>
      {t("discard")}
    </Button>
  );
  return (
    <Table
      label={t("spaceUploads")}
      rows={props.uploads}
      rowKey={({ upload }) => upload}
      columns={[
        { title: t("spaceUploads"), cell: describe },
        { title: common("size"), kind: "number", cell: ({ bytes }) => formatBytes(bytes) },
        { title: common("actions"), kind: "actions", cell: button },
      ]}
    />
  );
}
