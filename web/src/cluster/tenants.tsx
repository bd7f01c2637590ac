import { Plus, Search } from "lucide";
import { useState } from "preact/hooks";
import type * as Admin from "../generated/admin";
import {
  Badge,
  Button,
  Card,
  Command,
  Copyable,
  Dialog,
  Empty,
  FormDialog,
  Loaded,
  Menu,
  Name,
  Notice,
  Page,
  Table,
  TextField,
} from "../kit";
import { common, formatBytes, formatDate, formatNumber, href, navigate, openDialog, parseLimit, useLoad } from "../kit";
import { commandLine, confirmAction } from "./action";
import { get, post } from "./api";
import { DefaultClassDialog } from "./classes";
import { sizeArgument, sizeText } from "./sizes";
import { t } from "./texts";

/** Its root user operates the cluster, so it cannot be restricted, suspended or deleted. */
const DEFAULT_TENANT = "default";

/** The color of each state, and the changes that it allows. */
const STATES = {
  active: { tone: "good", verbs: ["restrict", "suspend", "delete"] },
  "read-only": { tone: "warning", verbs: ["resume", "suspend", "delete"] },
  suspended: { tone: "warning", verbs: ["resume", "restrict", "delete"] },
  deleting: { tone: "bad", verbs: [] },
} as const;

function NewTenantDialog({ onClose }: { onClose: () => void }) {
  const [text, setText] = useState("");
  const [key, setKey] = useState<Admin.NewKey | undefined>(undefined);
  if (key) {
    return (
      <Dialog title={t("tenantCreated", { name: key.tenant })} onClose={onClose}>
        <Notice tone="warning">{t("keyOnce")}</Notice>
        {(
          [
            ["accessKey", key.accessKey],
            ["secretKey", key.secretKey],
          ] as const
        ).map(([label, value]) => (
          <div key={label} class="field" role="group" aria-label={t(label)}>
            <span>{t(label)}</span>
            <Copyable text={value} />
          </div>
        ))}
        <div class="row buttons">
          <Button kind="primary" onClick={onClose}>
            {common("done")}
          </Button>
        </div>
      </Dialog>
    );
  }
  const name = text.trim().toLowerCase();
  const create = async () => {
    setKey(await post("tenants", { name }));
    return false;
  };
  return (
    <FormDialog title={t("newTenant")} submit={common("create")} onSubmit={create} onClose={onClose}>
      <TextField required label={common("name")} hint={t("tenantNameHint")} value={text} onChange={setText} />
      <Command text={commandLine("tenant", "create", name || "NAME")} />
    </FormDialog>
  );
}

function QuotaDialog({ name, limits, onClose }: { name: string; limits?: Admin.Limits; onClose: () => void }) {
  const [text, setText] = useState(limits?.bytes === 0 ? "0" : sizeText(limits?.bytes).replace(/\d$/, "$&B"));
  const quota = () => (text.trim() ? parseLimit(text) : null);
  return (
    <FormDialog
      title={t("quotaOf", { name })}
      submit={common("save")}
      onSubmit={() => post("tenants/{tenant}/limits", { bytes: quota() }, name)}
      onClose={onClose}
    >
      {limits?.storedBytes !== undefined && <p>{t("storesNow", { size: formatBytes(limits.storedBytes) })}</p>}
      {!!limits?.uploadBytes && <p>{t("unfinishedUploads", { size: formatBytes(limits.uploadBytes) })}</p>}
      <TextField label={t("quota")} hint={t("quotaHint")} placeholder="500 GiB" value={text} onChange={setText} />
      <Command
        text={commandLine(
          "quota",
          "set",
          "--tenant",
          name,
          "--bytes",
          sizeArgument(() => quota() ?? "none", "SIZE"),
        )}
      />
    </FormDialog>
  );
}

function TenantMenu({ tenant, reload }: { tenant: Admin.Tenant; reload: () => void }) {
  const { name, state } = tenant;
  const act = (verb: "restrict" | "suspend" | "resume" | "delete", index: number) => ({
    label: t(`${verb}Tenant`),
    danger: verb === "delete",
    separated: index === 0,
    run: () =>
      confirmAction({
        title: t("changeOf", { change: t(`${verb}Tenant`), subject: name }),
        explanation: t(`${verb}TenantHint`),
        submit: t(`${verb}Tenant`),
        danger: verb !== "resume",
        typed: verb === "delete" ? name : undefined,
        command: commandLine("tenant", verb, name),
        run: () => post(`tenants/{tenant}/${verb}`, undefined, name).then(reload),
      }),
  });
  const editQuota = async () => {
    const limits = (await get("tenants/{tenant}/limits", name)).items.find((one) => one.of === "tenant");
    await openDialog((close) => <QuotaDialog name={name} limits={limits} onClose={close} />);
  };
  const editClass = () => openDialog((close) => <DefaultClassDialog tenant={tenant} onClose={close} />).then(reload);
  const items = [
    { label: t("usage"), run: () => navigate(href(["tenant", "usage"], { tenant: name })) },
    { label: t("bill"), run: () => navigate(href(["tenant", "bill"], { tenant: name })) },
    { label: t("auditLog"), run: () => navigate(href(["cluster", "audit"], { tenant: name })) },
    { label: t("quota"), run: editQuota },
    { label: t("defaultClass"), run: editClass },
    ...(name === DEFAULT_TENANT ? [] : STATES[state].verbs.map(act)),
  ];
  return <Menu label={common("actionsFor", { name })} items={items} />;
}

export function TenantsPage() {
  const tenants = useLoad(() => get("tenants"), []);
  const [search, setSearch] = useState("");
  const create = () => void openDialog((close) => <NewTenantDialog onClose={close} />).then(tenants.reload);
  const actions = (
    <>
      <TextField
        hideLabel
        type="search"
        label={common("search")}
        placeholder={common("search")}
        value={search}
        onChange={setSearch}
      />
      <Button kind="primary" icon={Plus} onClick={create}>
        {t("newTenant")}
      </Button>
    </>
  );
  return (
    <Page title={t("tenants")} subtitle={t("tenantsHint")} actions={actions}>
      <Card>
        <Loaded of={tenants}>
          {({ items }) => (
            <Table
              label={t("tenants")}
              rows={items.filter(({ name }) => name.includes(search.trim().toLowerCase()))}
              rowKey={({ name }) => name}
              empty={<Empty icon={Search} title={t("noTenantFound")} />}
              columns={[
                { title: common("name"), cell: ({ name }) => <Name>{name}</Name> },
                {
                  title: t("state"),
                  cell: ({ state }) => <Badge tone={STATES[state].tone}>{t(state)}</Badge>,
                },
                { title: t("storageClass"), cell: (one) => one.storageClass, optional: true },
                { title: t("created"), cell: ({ created }) => (created ? formatDate(created) : "–"), optional: true },
                { title: t("users"), cell: ({ users }) => formatNumber(users), kind: "number" },
                { title: common("actions"), cell: (one) => <TenantMenu tenant={one} reload={tenants.reload} />, kind: "actions" },
              ]}
            />
          )}
        </Loaded>
      </Card>
    </Page>
  );
}
