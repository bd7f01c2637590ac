import { Cloud, Plus } from "lucide";
import { useState } from "preact/hooks";
import { commandLine, confirmAction } from "../cluster/action";
import { get, post } from "../cluster/api";
import type * as Admin from "../generated/admin";
import { Button, Card, Command, Empty, FormDialog, Loaded, Menu, Name, Page, Table, TextField } from "../kit";
import { common, useDraft, useLoad } from "../kit";
import { ConnectionFields, NO_CONNECTION } from "./connection";
import { reportSuccess } from "./notes";
import { type Closable, edit, optional, options } from "./shared";
import { t } from "./texts";

function RemoteDialog({ remote, onClose }: Closable & { remote?: Admin.Remote }) {
  const [draft, bind] = useDraft({
    ...NO_CONNECTION,
    name: remote?.name ?? "",
    url: remote?.url ?? "",
    region: remote?.region ?? "",
    tenant: remote?.tenant ?? "",
    tryBucket: "",
  });
  const name = draft.name.trim();
  const body = {
    url: draft.url.trim(),
    region: draft.region.trim(),
    tenant: draft.tenant.trim(),
    accessKey: optional(draft.accessKey),
    secretKey: optional(draft.secretKey),
    sessionToken: optional(draft.sessionToken),
    caText: optional(draft.caText),
    tryBucket: optional(draft.tryBucket),
  };
  const save = async () => {
    const saved = await (remote ? post("remotes/{name}", body, name) : post("remotes", { name, ...body }));
    await reportSuccess(common("saved"), saved);
  };
  const words = options({
    "access-key": body.accessKey,
    "secret-key-file": body.secretKey && "FILE",
    "session-token-file": body.sessionToken && "FILE",
    "ca-file": body.caText && "FILE",
    region: body.region,
    tenant: body.tenant,
    bucket: body.tryBucket,
  });
  for (const setting of ["region", "tenant"] as const) {
    if (remote?.[setting] && !body[setting]) words.push(`--${setting}`, "");
  }
  return (
    <FormDialog title={remote?.name ?? t("addRemote")} submit={common(remote ? "save" : "add")} onSubmit={save} onClose={onClose}>
      {!remote && <TextField required label={common("name")} {...bind("name")} />}
      <ConnectionFields bind={bind} stored={!!remote} />
      <TextField label={t("remoteTenant")} hint={t("remoteTenantHint")} {...bind("tenant")} />
      <TextField label={t("tryBucket")} hint={t("tryBucketHint")} {...bind("tryBucket")} />
      <Command
        text={commandLine("remote", remote ? "set" : "add", name || "NAME", remote && "--url", body.url || "URL", ...words)}
      />
    </FormDialog>
  );
}

function CheckDialog({ name, onClose }: Closable & { name: string }) {
  const [text, setText] = useState("");
  const tryBucket = optional(text);
  const check = async () => reportSuccess(t("remoteWorks", { name }), await post("remotes/{name}/check", { tryBucket }, name));
  return (
    <FormDialog title={t("titleFor", { action: t("check"), name })} submit={t("check")} onSubmit={check} onClose={onClose}>
      <TextField label={t("tryBucket")} hint={t("tryBucketHint")} value={text} onChange={setText} />
      <Command text={commandLine("remote", "check", name, ...options({ bucket: tryBucket }))} />
    </FormDialog>
  );
}

function RemoteMenu({ remote, reload }: { remote: Admin.Remote; reload: () => void }) {
  const { name } = remote;
  const remove = () =>
    confirmAction({
      title: t("titleFor", { action: common("remove"), name }),
      explanation: t("removeRemoteHint"),
      submit: common("remove"),
      danger: true,
      command: commandLine("remote", "rm", name),
      run: () => post("remotes/{name}/remove", undefined, name).then(reload),
    });
  const items = [
    { label: t("check"), run: () => edit(reload, (close) => <CheckDialog name={name} onClose={close} />) },
    { label: common("edit"), run: () => edit(reload, (close) => <RemoteDialog remote={remote} onClose={close} />) },
    { label: common("remove"), danger: true, separated: true, run: remove },
  ];
  return <Menu label={common("actionsFor", { name })} items={items} />;
}

export function RemotesPage() {
  const remotes = useLoad(() => get("remotes"), []);
  const add = (
    <Button kind="primary" icon={Plus} onClick={() => edit(remotes.reload, (close) => <RemoteDialog onClose={close} />)}>
      {t("addRemote")}
    </Button>
  );
  return (
    <Page title={t("remotes")} subtitle={t("remotesHint")} actions={add}>
      <Card>
        <Loaded of={remotes}>
          {({ items }) => (
            <Table
              label={t("remotes")}
              rows={items}
              rowKey={({ name }) => name}
              empty={<Empty icon={Cloud} title={t("noRemotes")} />}
              columns={[
                { title: common("name"), cell: ({ name }) => <Name>{name}</Name> },
                { title: t("url"), cell: ({ url }) => <Name>{url}</Name> },
                { title: t("accessKey"), cell: ({ accessKey }) => <Name>{accessKey}</Name>, optional: true },
                { title: t("tenant"), cell: ({ tenant }) => <Name>{tenant ?? "–"}</Name>, optional: true },
                { title: common("actions"), cell: (one) => <RemoteMenu remote={one} reload={remotes.reload} />, kind: "actions" },
              ]}
            />
          )}
        </Loaded>
      </Card>
    </Page>
  );
}
