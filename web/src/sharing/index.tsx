// The route links: the share links of all disks, or of one.
import { Link as LinkIcon, ShieldCheck } from "lucide";
import { useState } from "preact/hooks";
import { session } from "../api/session";
import { chosenDisk, DiskChoice } from "../files/disk_choice";
import { type DiskStore, listDisks } from "../files/disk_store";
import { personIn } from "../files/person";
import { parentPath } from "../files/store";
import { type DiskFailure, DiskFailures } from "../finding/overview";
import type * as Disk from "../generated/disk";
import {
  Badge,
  Button,
  Card,
  common,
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
import { LinkButtons, linkName, linkState } from "./link_parts";
import { RulesDialog } from "./rules";
import { t } from "./texts";
import "./sharing.css";

const NoLinks = () => (
  <Empty icon={LinkIcon} title={t("noLinks")}>
    {t("noLinksHint")}
  </Empty>
);

type Row = Disk.Link & { disk: DiskStore };

async function listLinks(disks: DiskStore[], signal: AbortSignal) {
  const rows: Row[] = [];
  const failures: DiskFailure[] = [];
  const read = async (disk: DiskStore) => {
    for await (const { links } of disk.pages<{ links: Disk.Link[]; next?: string }>("links", {}, signal))
      rows.push(...links.map((link) => ({ ...link, disk })));
  };
  await Promise.all(disks.map((disk) => read(disk).catch((error: unknown) => failures.push([disk, error]))));
  return { rows: rows.sort((a, b) => b.created.localeCompare(a.created)), failures };
}

function usage({ access, downloads, max_downloads, uploaded_files = 0, uploaded_bytes = 0 }: Disk.Link): string {
  if (access === "view") return "–";
  if (access === "upload") return t("uploads", { count: uploaded_files, size: formatBytes(uploaded_bytes) });
  return max_downloads ? t("downloadsOf", { used: downloads, count: max_downloads }) : t("downloads", { count: downloads });
}

/** The links are read again when `changes` does. */
function LinksOf({ disks, changes }: { disks: DiskStore[]; changes: number }) {
  const links = useLoad((signal) => listLinks(disks, signal), [disks.length, disks[0], changes]);
  const nameOf = (link: Row) => linkName(link.disk, link);
  const subject = (link: Row) => {
    const { disk, path, kind } = link;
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
  return (
    <Loaded of={links}>
      {({ rows, failures }) => (
        <>
          <DiskFailures failures={failures} />
          <Table
            label={t("links")}
            rows={rows}
            rowKey={({ id }) => id}
            empty={<NoLinks />}
            columns={[
              { title: common("name"), cell: subject },
              disks.length > 1 && { title: t("disk"), cell: ({ disk }) => <Name>{disk.title}</Name>, optional: true },
              { title: t("state"), cell: linkState },
              { title: t("allows"), cell: access, optional: true },
              { title: t("used"), cell: usage, optional: true },
              { title: t("expires"), cell: expiry, optional: true },
              disks.some(({ managed }) => managed) && {
                title: t("creator"),
                cell: (link) => <Name>{personIn(link, "creator")!}</Name>,
                optional: true,
              },
              {
                title: common("actions"),
                kind: "actions",
                cell: (link) => <LinkButtons disk={link.disk} link={link} changed={links.reload} />,
              },
            ]}
          />
        </>
      )}
    </Loaded>
  );
}

export default function Links() {
  const disks = useLoad(
    async (signal) => (await listDisks(!!session.value?.root, signal)).filter(({ share, closed }) => !share && !closed),
    [],
  );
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
        <Loaded of={disks}>{(all) => <LinksOf disks={disk ? [disk] : all} changes={changes} />}</Loaded>
      </Card>
    </Page>
  );
}
