// What the page of links and the Share dialog both show of a link.
import { Eye, Pencil } from "lucide";
import type { DiskStore } from "../files/disk_store";
import { baseName } from "../files/store";
import type * as Disk from "../generated/disk";
import { Badge, Button, common, confirm, openDialog } from "../kit";
import { EditLink, ShowLink } from "./link_dialogs";
import { t } from "./texts";

export const linkName = (disk: DiskStore, { former_path, path = former_path }: Disk.Link) =>
  path === undefined ? t("deletedItem") : baseName(path) || disk.title;

export function linkState({ dead, depends_on_address }: Disk.Link) {
  if (!dead && !depends_on_address) return <Badge tone="good">{t("live")}</Badge>;
  return (
    <span class="link-state">
      <Badge tone={dead ? "bad" : "warning"}>{t(dead ? "dead" : "byAddress")}</Badge>
      <span class="muted small">{t(dead ?? "byAddressHint")}</span>
    </span>
  );
}

export function LinkButtons({ disk, link, changed }: { disk: DiskStore; link: Disk.Link; changed: () => void }) {
  const name = linkName(disk, link);
  const props = { disk, link, title: t("linkTo", { name }) };
  const show = () => void openDialog((close) => <ShowLink {...props} onClose={close} />);
  const edit = () => void openDialog((close) => <EditLink {...props} onClose={close} />).then(changed);
  const action = () => disk.call("DELETE", "links", { query: { id: link.id } }).finally(changed);
  const revoke = () =>
    void confirm({ title: t("revokeTitle", { name }), body: t("revokeBody"), submit: t("revoke"), danger: true, action });
  const isOwn = link.path !== undefined && link.mine;
  return (
    <span class="link-buttons">
      {isOwn && <Button kind="quiet" small icon={Eye} label={t("show")} onClick={show} />}
      {isOwn && <Button kind="quiet" small icon={Pencil} label={common("edit")} onClick={edit} />}
      <Button small onClick={revoke}>
        {t("revoke")}
      </Button>
    </span>
  );
}
