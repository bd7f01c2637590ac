// The route links: the share links of one disk.
import { Link as LinkIcon } from "lucide";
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
  Page,
  Table,
  useLoad,
} from "../kit";
import { KindIcon } from "../preview/thumbnail";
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

function LinksOf({ disk }: { disk: DiskStore }) {
  const links = useLoad((signal) => listLinks(disk, signal), [disk]);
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
  const expiry = ({ expired, expires }: Disk.Link) =>
    expired ? <Badge tone="bad">{t("expired")}</Badge> : expires ? formatDateTime(expires) : common("never");
  const revocation = (link: Disk.Link) => {
    const action = () => disk.call("DELETE", "links", { query: { id: link.id } }).finally(links.reload);
    const title = t("revokeTitle", { name: nameOf(link) });
    return (
      <Button small onClick={() => void confirm({ title, body: t("revokeBody"), submit: t("revoke"), danger: true, action })}>
        {t("revoke")}
      </Button>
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
            { title: t("allows"), cell: access },
            { title: t("used"), cell: usage, optional: true },
            { title: t("expires"), cell: expiry, optional: true },
            disk.managed && { title: t("creator"), cell: ({ creator }) => <Name>{creator}</Name>, optional: true },
            { title: common("actions"), kind: "actions", cell: revocation },
          ]}
        />
      )}
    </Loaded>
  );
}

export default function Links() {
  const disks = useLoad((signal) => listDisks(!!session.value?.root, signal), []);
  const disk = chosenDisk(disks.data ?? []);
  return (
    <Page title={t("links")} subtitle={t("linksHint")} actions={<DiskChoice disks={disks.data ?? []} />}>
      <Card>
        <Loaded of={disks}>{() => (disk ? <LinksOf disk={disk} /> : <NoLinks />)}</Loaded>
      </Card>
    </Page>
  );
}
