// The encryption keys of the tenants. Actions name a key by its id, because a later key can have the same name.
import { KeyRound, Plus } from "lucide";
import type * as Admin from "../generated/admin";
import { Badge, Button, Card, Command, Empty, FormDialog, Loaded, Menu, Name, Notice, Page, Select, Table } from "../kit";
import { common, formatDate, formatNumber, openDialog, TextField, useDraft, useLoad } from "../kit";
import { commandLine, confirmAction } from "./action";
import { get, post, REFRESH_MS } from "./api";
import { CurrentExposure } from "./exposure";
import { t } from "./key_texts";
import { MasterKeyCard } from "./master_key";

const DELETION_DAYS = 30;

type Verb = "rotate" | "enable" | "disable" | "delete" | "cancel-deletion";

const VERBS_BY_STATE: Record<string, Verb[]> = {
  enabled: ["rotate", "disable", "delete"],
  disabled: ["enable", "delete"],
  "pending deletion": ["cancel-deletion"],
};

const isInternal = ({ name }: Admin.EncryptionKey) => name.startsWith("$");

function NewKeyDialog({ onClose }: { onClose: () => void }) {
  const tenants = useLoad(() => get("tenants"), []);
  const [{ tenant, name }, bind] = useDraft({ tenant: "default", name: "" });
  const create = () => post("kms/keys", { tenant, name: name.trim() });
  return (
    <FormDialog title={t("newKey")} submit={common("create")} disabled={!tenants.data} onSubmit={create} onClose={onClose}>
      <Loaded of={tenants}>
        {({ items }) => <Select label={t("tenant")} options={items.map((one) => [one.name, one.name])} {...bind("tenant")} />}
      </Loaded>
      <TextField required label={common("name")} hint={t("nameHint")} {...bind("name")} />
      <Command text={commandLine("kms", "create", "--tenant", tenant, name.trim() || "NAME")} />
    </FormDialog>
  );
}

function KeyMenu({ of, reload }: { of: Admin.EncryptionKey; reload: () => void }) {
  const { id, name, state } = of;
  const send = (verb: Verb) =>
    verb === "delete"
      ? post("kms/keys/{key}/delete", { days: DELETION_DAYS }, id)
      : post(`kms/keys/{key}/${verb}`, undefined, id);
  const item = (verb: Verb) => {
    const danger = verb === "disable" || verb === "delete";
    const run = () =>
      confirmAction({
        title: t("actionOn", { action: t(verb), name }),
        explanation: t(`${verb} hint`, { days: DELETION_DAYS }),
        submit: t(verb),
        danger,
        typed: danger ? name : undefined,
        command: commandLine("kms", verb, name, ...(verb === "delete" ? ["--days", String(DELETION_DAYS)] : [])),
        run: () => send(verb).then(reload),
      });
    return { label: t(verb), danger, run };
  };
  // The server's own records need the internal keys.
  const items = (VERBS_BY_STATE[state] ?? []).map(item).filter(({ danger }) => !danger || !isInternal(of));
  return items.length > 0 ? <Menu label={common("actionsFor", { name })} items={items} /> : null;
}

function stateBadge({ state, deletion }: Admin.EncryptionKey) {
  if (state === "enabled" || state === "disabled")
    return <Badge tone={state === "enabled" ? "good" : "warning"}>{t(state)}</Badge>;
  if (state === "destroyed" || !deletion) return <Badge>{t("destroyed")}</Badge>;
  return <Badge tone="bad">{t("deletionOn", { date: formatDate(deletion) })}</Badge>;
}

const nameCell = (key: Admin.EncryptionKey) => (
  <>
    <Name>{key.name}</Name> {isInternal(key) && <Badge>{t("internal")}</Badge>}
  </>
);

const byName = (a: Admin.EncryptionKey, b: Admin.EncryptionKey) =>
  Number(isInternal(a)) - Number(isInternal(b)) || a.name.localeCompare(b.name);

export function KeysPage() {
  const keys = useLoad(() => get("kms/keys"), [], REFRESH_MS);
  const rewrapping = keys.data?.rewrapping;
  const create = () => void openDialog((close) => <NewKeyDialog onClose={close} />).then(keys.reload);
  const actions = (
    <Button kind="primary" icon={Plus} onClick={create}>
      {t("newKey")}
    </Button>
  );
  return (
    <Page title={t("keys")} actions={actions}>
      <Card title={t("theft")}>
        <CurrentExposure />
      </Card>
      <MasterKeyCard />
      <Card title={t("tenantKeys")} subtitle={t("tenantKeysHint")}>
        {rewrapping && !rewrapping.ended && <Notice>{t("rewrapping", { done: rewrapping.rewrapped })}</Notice>}
        <Loaded of={keys}>
          {({ items }) => (
            <Table
              label={t("tenantKeys")}
              rows={[...items].sort(byName)}
              rowKey={({ id }) => id}
              empty={<Empty icon={KeyRound} title={t("noKeys")} />}
              columns={[
                { title: common("name"), cell: nameCell },
                { title: t("state"), cell: stateBadge },
                { title: t("version"), cell: ({ version }) => formatNumber(version), kind: "number", optional: true },
                { title: t("older"), cell: (one) => formatNumber(one.olderVersions.length), kind: "number", optional: true },
                { title: t("buckets"), cell: ({ buckets }) => formatNumber(buckets ?? 0), kind: "number", optional: true },
                { title: common("actions"), cell: (one) => <KeyMenu of={one} reload={keys.reload} />, kind: "actions" },
              ]}
            />
          )}
        </Loaded>
      </Card>
      <Command text={commandLine("kms", "ls")} />
    </Page>
  );
}
