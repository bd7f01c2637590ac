// The storage classes, and the default class of a tenant.
import { Plus } from "lucide";
import { useState } from "preact/hooks";
import type * as Admin from "../generated/admin";
import { Button, Card, Command, FormDialog, Loaded, Menu, Notice, Page, Select, Table, TextField } from "../kit";
import { common, formatBytes, formatNumber, openDialog, useDraft, useLoad } from "../kit";
import { commandLine } from "./action";
import { get, post, REFRESH_MS } from "./api";
import { placeOf, roomOf } from "./capacity";
import { type Change, openChange, PlanDialog } from "./change";
import { t } from "./texts";

/** The classes that exist only once they are defined. */
const OPTIONAL_CLASSES = ["STANDARD_IA", "INTELLIGENT_TIERING", "ONEZONE_IA", "GLACIER_IR"];

function ClassDialog({ names, code, onClose }: { names: string[]; code: string; onClose: () => void }) {
  const [data = "", parity = ""] = code.split("+");
  const [draft, bind] = useDraft({ name: names[0]!, data, parity });
  const [accepted, setAccepted] = useState(false);
  const change: Change = { kind: "set-class", class: draft.name, code: `${draft.data}+${draft.parity}` };
  if (accepted) return <PlanDialog wanted={change} onClose={onClose} />;
  const check = async () => {
    await post("plans", { change });
    setAccepted(true);
    return false;
  };
  const count = Number(draft.parity);
  const factor = 1 + count / Number(draft.data);
  return (
    <FormDialog title={t("set-class")} submit={t("showPlan")} onSubmit={check} onClose={onClose}>
      <Select label={t("storageClass")} options={names.map((name) => [name, name])} {...bind("name")} />
      <TextField required type="number" min={1} label={t("dataShards")} {...bind("data")} />
      <TextField required type="number" min={0} label={t("parityShards")} {...bind("parity")} />
      {Number.isFinite(factor) && factor >= 1 && (
        <Notice tone={count > 0 ? "info" : "warning"}>
          {t("codeEffect", { drives: t("driveCount", { count }), factor: formatNumber(factor, 2) })}
        </Notice>
      )}
    </FormDialog>
  );
}

export function DefaultClassDialog({ tenant, onClose }: { tenant: Admin.Tenant; onClose: () => void }) {
  const classes = useLoad(() => get("classes"), []);
  const [chosen, setChosen] = useState(tenant.storageClass);
  // A default that names a removed class has no effect.
  const storageClass = classes.data?.items.some(({ name }) => name === chosen) ? chosen : "STANDARD";
  return (
    <FormDialog
      title={t("changeOf", { change: t("defaultClass"), subject: tenant.name })}
      submit={common("save")}
      disabled={!classes.data}
      onSubmit={() => post("tenants/{tenant}/class", { storageClass }, tenant.name)}
      onClose={onClose}
    >
      <Loaded of={classes}>
        {({ items }) => (
          <Select
            label={t("storageClass")}
            hint={t("defaultClassHint")}
            options={items.filter((one) => !one.remote).map(({ name, code }) => [name, `${name} (${code})`])}
            value={storageClass}
            onChange={setChosen}
          />
        )}
      </Loaded>
      <Command text={commandLine("class", "default", storageClass, "--tenant", tenant.name)} />
    </FormDialog>
  );
}

export function ClassesPage() {
  const classes = useLoad(() => get("classes"), [], REFRESH_MS);
  const items = classes.data?.items ?? [];
  const [standard] = items;
  const unused = OPTIONAL_CLASSES.filter((name) => !items.some((one) => one.name === name));
  const edit = (names: string[], code: string) =>
    void openDialog((close) => <ClassDialog {...{ names, code }} onClose={close} />).then(classes.reload);
  const menu = ({ name, code, remote }: Admin.StorageClass) => {
    const remove = () => openChange({ kind: "remove-class", class: name }).then(classes.reload);
    const choices = [
      { label: t("changeCode"), run: () => edit([name], code) },
      { label: t("remove-class"), danger: true, run: remove },
    ];
    return name !== "STANDARD" && <Menu label={common("actionsFor", { name })} items={choices.slice(remote ? 1 : 0)} />;
  };
  const actions = standard && unused.length > 0 && (
    <Button kind="primary" icon={Plus} onClick={() => edit(unused, standard.code)}>
      {t("set-class")}
    </Button>
  );
  return (
    <Page title={t("classes")} subtitle={t("classesHint")} actions={actions}>
      <Card>
        <Loaded of={classes}>
          {() => (
            <Table
              label={t("classes")}
              rows={items}
              rowKey={({ name }) => name}
              columns={[
                { title: common("name"), cell: ({ name }) => name },
                { title: t("erasureCode"), cell: placeOf },
                { title: t("classObjects"), cell: ({ objects }) => formatNumber(objects), kind: "number", optional: true },
                { title: t("classBytes"), cell: ({ bytes }) => formatBytes(bytes), kind: "number", optional: true },
                { title: t("classRoom"), cell: roomOf, kind: "number", optional: true },
                { title: common("actions"), cell: menu, kind: "actions" },
              ]}
            />
          )}
        </Loaded>
      </Card>
      <Command text={commandLine("class", "ls")} />
    </Page>
  );
}
