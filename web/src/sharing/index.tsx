// The route links: the share links of one disk.
import { Eye, Link as LinkIcon, Pencil, ShieldCheck } from "lucide";
import { useState } from "preact/hooks";
import { session } from "../api/session";
import { chosenDisk, DiskChoice } from "../files/disk_choice";
import { type DiskStore, listDisks } from "../files/disk_store";
import { baseName, parentPath } from "../files/store";
import type * as Disk from "../generated/disk";
import {
  Badge,
  Button,
  Card,
  common,
  confirm,
  Empty,
  formatBytes,
  formatDateTime,
  Loaded,
  Name,
  openDialog,
  Page,
  Table,
  useLoad,
} from "../kit";
import { KindIcon } from "../preview/thumbnail";
import { EditLink, ShowLink } from "./link_dialogs";
import { RulesDialog } from "./rules";
import { t } from "./texts";
import "./sharing.css";

const NoLinks = () => (
  <Empty icon={LinkIcon} title={t("noLinks")}>
    {t("noLinksHint")}
  </Empty>
);

async function listLinks(disk: DiskStore, signal: AbortSignal): Promise<Disk.Link[]> {
  const links: Disk.Link[] = [];
  for await (const page of disk.pages<{ links: Disk.Link[]; next?: string }>("links", {}, signal)) links.push(...page.links);
  return links.sort((a, b) => b.created.localeCompare(a.created));
}

function usage({ access, downloads, max_downloads, uploaded_files = 0, uploaded_bytes = 0 }: Disk.Link): string {
  if (access === "view") return "–";
  if (access === "upload") return t("uploads", { count: uploaded_files, size: formatBytes(uploaded_bytes) });
  return max_downloads ? t("downloadsOf", { used: downloads, count: max_downloads }) : t("downloads", { count: downloads });
}

function state({ dead, depends_on_address }: Disk.Link) {
  if (!dead && !depends_on_address) return <Badge tone="good">{t("live")}</Badge>;
  return (
    <span class="link-state">
      <Badge tone={dead ? "bad" : "warning"}>{t(dead ? "dead" : "byAddress")}</Badge>
      <span class="muted small">{t(dead ?? "byAddressHint")}</span>
    </span>
  );
}

/** The links are read again when `changes` does. */
function LinksOf({ disk, changes }: { disk: DiskStore; changes: number }) {
  const links = useLoad((signal) => listLinks(disk, signal), [disk, changes]);
  const nameOf = ({ path }: Disk.Link) => (path === undefined ? t("deletedItem") : baseName(path) || disk.title);
  const subject = (link: Disk.Link) => {
    const { path, kind } = link;
    const name = <Name>{nameOf(link)}</Name>;
    return (
      <span class="link-subject">
        <KindIcon item={{ name: nameOf(link), folder: kind === "folder" }} />
        {path === undefined ? name : <a href={disk.href({ path: kind === "folder" ? path : parentPath(path) })}>{name}</a>}
      </span>
    );
  };
  const access = (link: Disk.Link) => (
    <span class="row">
      {t(link.access)}
      {link.has_code && <Badge>{t("hasCode")}</Badge>}
      {!!link.wrong_codes && <Badge tone="warning">{t("wrongCodes", { count: link.wrong_codes })}</Badge>}
    </span>
  );
  const expiry = ({ expires }: Disk.Link) => (expires ? formatDateTime(expires) : common("never"));
  const revocation = (link: Disk.Link) => {
    const action = () => disk.call("DELETE", "links", { query: { id: link.id } }).finally(links.reload);
    const title = t("revokeTitle", { name: nameOf(link) });
    return (
      <Button small onClick={() => void confirm({ title, body: t("revokeBody"), submit: t("revoke"), danger: true, action })}>
        {t("revoke")}
      </Button>
    );
  };
  const buttons = (link: Disk.Link) => {
    const props = { disk, link, title: t("linkTo", { name: nameOf(link) }) };
    const show = () => void openDialog((close) => <ShowLink {...props} onClose={close} />);
    const edit = () => void openDialog((close) => <EditLink {...props} onClose={close} />).then(links.reload);
    const isOwn = link.path !== undefined && (!disk.managed || link.creator === session.value?.user);
    return (
      <span class="link-buttons">
        {isOwn && <Button kind="quiet" small icon={Eye} label={t("show")} onClick={show} />}
        {isOwn && <Button kind="quiet" small icon={Pencil} label={common("edit")} onClick={edit} />}
        {revocation(link)}
      </span>
    );
  };
  return (
    <Loaded of={links}>
      {(rows) => (
        <Table
          label={t("links")}
          rows={rows}
          rowKey={({ id }) => id}
          empty={<NoLinks />}
          columns={[
            { title: common("name"), cell: subject },
            { title: t("state"), cell: state },
            { title: t("allows"), cell: access, optional: true },
            { title: t("used"), cell: usage, optional: true },
            { title: t("expires"), cell: expiry, optional: true },
            disk.managed && { title: t("creator"), cell: ({ creator }) => <Name>{creator}</Name>, optional: true },
            { title: common("actions"), kind: "actions", cell: buttons },
          ]}
        />
      )}
    </Loaded>
  );
}

export default function Links() {
  const disks = useLoad(async (signal) => (await listDisks(!!session.value?.root, signal)).filter(({ share }) => !share), []);
  const disk = chosenDisk(disks.data ?? []);
  const [changes, setChanges] = useState(0);
  const editRules = async (of: DiskStore) => {
    await openDialog((close) => <RulesDialog disk={of} onClose={close} />);
    setChanges(changes + 1);
  };
  const actions = (
    <>
      <DiskChoice disks={disks.data ?? []} />
      {disk?.managed && (
        <Button icon={ShieldCheck} onClick={() => void editRules(disk)}>
          {t("rules")}
        </Button>
      )}
    </>
  );
  return (
    <Page title={t("links")} subtitle={t("linksHint")} actions={actions}>
      <Card>
        <Loaded of={disks}>{() => (disk ? <LinksOf {...{ disk, changes }} /> : <NoLinks />)}</Loaded>
      </Card>
    </Page>
  );
}
