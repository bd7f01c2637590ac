import { History } from "lucide";
import { get } from "../cluster/api";
import type * as Admin from "../generated/admin";
import { Badge, Button, Card, Empty, Loaded, Name, Page, Table } from "../kit";
import { common, formatDateTime, href, useLoad } from "../kit";
import { ClusterRestoreDialog, RestoreDialog } from "./restore_dialog";
import { RestoreReport, RestoreState, subjectOf } from "./restore_report";
import { LinkTo, PROGRESS_MS, edit } from "./shared";
import { t } from "./texts";

export const RestorePage = ({ name }: { name: string }) => (
  <Page title={name} breadcrumb={[{ label: t("restores"), href: href(["restores"]) }]}>
    <Card>
      <RestoreReport name={name} />
    </Card>
  </Page>
);

const stateCell = (job: Admin.Restore) => (
  <div class="row">
    <RestoreState job={job} />
    {job.dryRun && job.state !== "done" && <Badge>{t("dryRun")}</Badge>}
    {job.heldBuckets > 0 && <Badge tone="warning">{t("rulesOff")}</Badge>}
  </div>
);

export function RestoresPage() {
  const restores = useLoad(() => get("restores"), [], PROGRESS_MS);
  const restore = async () => {
    const { items } = await get("backups");
    if (items.length === 0) throw new Error(t("needsBackup"));
    edit(restores.reload, (close) => <RestoreDialog backups={items} onClose={close} />);
  };
  const actions = (
    <>
      <Button onClick={() => edit(restores.reload, (close) => <ClusterRestoreDialog onClose={close} />)}>
        {t("restoreCluster")}
      </Button>
      <Button kind="primary" icon={History} onClick={restore}>
        {t("restoreFromBackup")}
      </Button>
    </>
  );
  return (
    <Page title={t("restores")} subtitle={t("restoresHint")} actions={actions}>
      <Card>
        <Loaded of={restores}>
          {({ items }) => (
            <Table
              label={t("restores")}
              rows={[...items].sort((a, b) => b.started.localeCompare(a.started))}
              rowKey={({ name }) => name}
              empty={<Empty icon={History} title={t("noRestores")} />}
              columns={[
                {
                  title: common("name"),
                  cell: ({ name }) => (
                    <span class="nowrap">
                      <LinkTo part="restores" name={name} />
                    </span>
                  ),
                },
                { title: t("state"), cell: stateCell },
                { title: t("subject"), cell: (job) => <Name>{subjectOf(job)}</Name> },
                { title: t("source"), cell: (job) => <Name>{job.backup ?? job.from ?? ""}</Name>, optional: true },
                { title: t("started"), cell: ({ started }) => formatDateTime(started), optional: true },
              ]}
            />
          )}
        </Loaded>
      </Card>
    </Page>
  );
}
