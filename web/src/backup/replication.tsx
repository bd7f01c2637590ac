import { Repeat } from "lucide";
import { useState } from "preact/hooks";
import { commandLine } from "../cluster/action";
import { get, post } from "../cluster/api";
import type * as Admin from "../generated/admin";
import { Badge, Button, Card, Checkbox, Command, Empty, FormDialog, Loaded, Menu, Name, Page, Table } from "../kit";
import { common, formatDuration, href, useLoad } from "../kit";
import { type Closable, Findings, PROGRESS_MS, Waiting, amount, edit, options } from "./shared";
import { t } from "./texts";

const TONES = { starting: undefined, scanning: "info", sending: "info", waiting: "warning", current: "good" } as const;

const labelOf = ({ tenant, bucket, destination }: Admin.Replication) => `${tenant}/${bucket} → ${destination}`;

function State({ of: { state, failedObjects } }: { of: Admin.Replication }) {
  return (
    <div class="row">
      {(state !== "current" || failedObjects === 0) && <Badge tone={TONES[state]}>{t(state)}</Badge>}
      {failedObjects > 0 && <Badge tone="bad">{t("failedCount", { count: failedObjects })}</Badge>}
    </div>
  );
}

function SendDialog({ of, verb, onClose }: Closable & { of: Admin.Replication; verb: "retry" | "resync" }) {
  const { tenant, bucket, destination } = of;
  const [replicas, setReplicas] = useState(false);
  const send = () => post(`replication/{tenant}/{bucket}/${verb}`, { destination, replicas }, tenant, bucket);
  return (
    <FormDialog title={labelOf(of)} submit={t(verb)} onSubmit={send} onClose={onClose}>
      <p>{t(`${verb}Hint`)}</p>
      {verb === "resync" && (
        <Checkbox label={t("sendReplicas")} hint={t("sendReplicasHint")} value={replicas} onChange={setReplicas} />
      )}
      <Command text={commandLine("replication", verb, bucket, ...options({ tenant, destination, replicas }))} />
    </FormDialog>
  );
}

function Destinations({ items, reload }: { items: Admin.Replication[]; reload: () => void }) {
  const menu = (one: Admin.Replication) => (
    <Menu
      label={common("actionsFor", { name: labelOf(one) })}
      items={(["retry", "resync"] as const).map((verb) => ({
        label: t(verb),
        run: () => edit(reload, (close) => <SendDialog of={one} verb={verb} onClose={close} />),
      }))}
    />
  );
  const empty = (
    <Empty icon={Repeat} title={t("noReplication")} action={<Button href={href(["remotes"])}>{t("remotes")}</Button>}>
      {t("noReplicationHint")}
    </Empty>
  );
  return (
    <>
      <Card>
        <Table
          label={t("replication")}
          rows={items}
          rowKey={labelOf}
          empty={empty}
          columns={[
            { title: t("bucketAndDestination"), cell: (one) => <Name>{labelOf(one)}</Name> },
            { title: t("state"), cell: (one) => <State of={one} /> },
            { title: t("lag"), cell: (one) => formatDuration(one.lagSeconds), optional: true },
            { title: t("pending"), cell: (one) => amount(one.pendingObjects, one.pendingBytes), optional: true },
            { title: t("sent"), cell: (one) => amount(one.sentObjects, one.sentBytes), optional: true },
            { title: common("actions"), cell: menu, kind: "actions" },
          ]}
        />
      </Card>
      {items
        .filter((one) => one.problem || one.failedObjects > 0)
        .map((one) => (
          <Card key={labelOf(one)} title={labelOf(one)}>
            <Waiting since={one.problemSince} reason={one.problem} />
            <Findings title={t("notReplicated")} rows={one.failures} count={one.failedObjects} />
          </Card>
        ))}
    </>
  );
}

export function ReplicationPage() {
  const loaded = useLoad(() => get("replication"), [], PROGRESS_MS);
  return (
    <Page title={t("replication")} subtitle={t("replicationHint")}>
      <Loaded of={loaded}>{({ items }) => <Destinations items={items} reload={loaded.reload} />}</Loaded>
    </Page>
  );
}
