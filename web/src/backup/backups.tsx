import { Archive, Paperclip, Plus } from "lucide";
import { REFRESH_MS, get } from "../cluster/api";
import { BackupState } from "../cluster/backups";
import type * as Admin from "../generated/admin";
import { Badge, Button, Card, type Column, Empty, Loaded, Name, Page, Table } from "../kit";
import { common, formatDuration, formatRelative, useLoad } from "../kit";
import { AddDialog } from "./backup_dialogs";
import { LinkTo, edit, zonedTime } from "./shared";
import { t } from "./texts";

export const isAttached = ({ state }: Admin.Backup) => state === "attached";

export function scopeOf({ tenant, bucket }: Admin.Backup): string {
  if (bucket) return t("bucketNamed", { name: bucket });
  return tenant ? t("tenantNamed", { name: tenant }) : t("wholeCluster");
}

export const lagOf = (backup: Admin.Backup) => (backup.protectedUntil ? formatDuration(backup.lagSeconds) : t("firstPass"));

export const lastGoodDrill = ({ drill }: Admin.Backup) => (drill?.lastGood ? formatRelative(drill.lastGood) : t("notYet"));

/** A backup can be up to date and damaged at the same time. */
export function Condition({ backup }: { backup: Admin.Backup }) {
  const { state, unreadableCount, verify, prune, lock, drill } = backup;
  const hasFailures = unreadableCount > 0 || [verify, prune, lock, drill].some((outcome) => outcome?.error);
  return (
    <div class="row">
      <BackupState state={state} />
      {hasFailures && <Badge tone="bad">{t("needsAttention")}</Badge>}
    </div>
  );
}

function Lists({ items }: { items: Admin.Backup[] }) {
  const name: Column<Admin.Backup> = { title: common("name"), cell: (one) => <LinkTo part="backups" name={one.name} /> };
  const target: Column<Admin.Backup> = { title: t("repository"), cell: (one) => <Name>{one.target}</Name> };
  return (
    <>
      <Card>
        <Table
          label={t("backups")}
          rows={items.filter((one) => !isAttached(one))}
          rowKey={(one) => one.name}
          empty={
            <Empty icon={Archive} title={t("noBackups")}>
              {t("noBackupsHint")}
            </Empty>
          }
          columns={[
            name,
            { title: t("state"), cell: (one) => <Condition backup={one} /> },
            { title: t("lag"), cell: lagOf },
            { title: t("lastGoodDrill"), cell: lastGoodDrill, optional: true },
            { title: t("scope"), cell: (one) => <Name>{scopeOf(one)}</Name>, optional: true },
            { ...target, optional: true },
          ]}
        />
      </Card>
      {items.some(isAttached) && (
        <Card title={t("attachedRepositories")} subtitle={t("attachedHint")}>
          <Table
            label={t("attachedRepositories")}
            rows={items.filter(isAttached)}
            rowKey={(one) => one.name}
            columns={[name, target, { title: t("asOf"), cell: ({ asOf }) => (asOf ? zonedTime(asOf) : "–"), optional: true }]}
          />
        </Card>
      )}
    </>
  );
}

export function BackupsPage() {
  const backups = useLoad(() => get("backups"), [], REFRESH_MS);
  const add = async (attach: boolean) => {
    const { items } = await get("remotes");
    edit(backups.reload, (close) => <AddDialog attach={attach} remotes={items} onClose={close} />);
  };
  const actions = (
    <>
      <Button icon={Paperclip} onClick={() => add(true)}>
        {t("attachRepository")}
      </Button>
      <Button kind="primary" icon={Plus} onClick={() => add(false)}>
        {t("addBackup")}
      </Button>
    </>
  );
  return (
    <Page title={t("backups")} subtitle={t("backupsHint")} actions={actions}>
      <Loaded of={backups}>{({ items }) => <Lists items={items} />}</Loaded>
    </Page>
  );
}
