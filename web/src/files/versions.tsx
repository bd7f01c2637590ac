import { Download, Eye } from "lucide";
import { Badge, Button, common, Dialog, formatBytes, formatDateTime, Loaded, openDialog, Table, toast } from "../kit";
import { contentOf } from "./download";
import { useListing } from "./listing";
import type { Item, Store, Version } from "./store";
import { t } from "./texts";

export function Versions({ store, file, onClose }: { store: Store; file: Item; onClose: () => void }) {
  const { items, error, reload } = useListing((signal) => store.versions(file, signal), []);
  const restore = async (version: Version) => {
    await store.revert(file, version);
    toast(t("versionRestored"));
    reload();
  };
  const preview = async (version: Version) => {
    const { Viewer } = await import("../preview/viewer");
    const title = `${file.name} · ${formatDateTime(version.modified, true)}`;
    void openDialog((close) => <Viewer item={version} title={title} content={contentOf(store)} onClose={close} />);
  };
  const when = ({ modified, current, deleted }: Version) => (
    <span class="row">
      {formatDateTime(modified, true)}
      {current && <Badge tone="good">{t("current")}</Badge>}
      {deleted && <Badge>{t("deletion")}</Badge>}
    </span>
  );
  const buttons = (version: Version) =>
    !version.deleted && (
      <>
        {store.writable && !version.current && (
          <Button small onClick={() => restore(version)}>
            {t("restore")}
          </Button>
        )}
        <Button kind="quiet" small icon={Eye} label={t("preview")} onClick={() => preview(version)} />
        <Button kind="quiet" small icon={Download} label={t("download")} onClick={() => contentOf(store).download(version)} />
      </>
    );
  return (
    <Dialog title={t("versionsOf", { name: file.name })} size="wide" onClose={onClose}>
      <Loaded of={{ data: items, error, reload }}>
        {(rows) => (
          <Table
            label={t("versions")}
            rows={rows}
            rowKey={({ id }) => id}
            columns={[
              { title: t("stored"), cell: when },
              ...(rows.some(({ author }) => author) ? [{ title: t("author"), cell: (one: Version) => one.author ?? "–" }] : []),
              { title: common("size"), kind: "number", cell: (one) => (one.deleted ? "–" : formatBytes(one.size)) },
              { title: common("actions"), kind: "actions", cell: buttons },
            ]}
          />
        )}
      </Loaded>
    </Dialog>
  );
}
