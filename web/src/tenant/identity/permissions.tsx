// The cards that show and change what a user, group or role may do.
import { FilePen, Pencil, Plus, Trash2, Unlink, X } from "lucide";
import { useState } from "preact/hooks";
import { iam } from "../../api/iam";
import { AccountLosses } from "../../files/losses";
import { Badge, Button, Card, Loaded, Menu, type MenuItems, Table, TextField } from "../../kit";
import { common, confirm, openDialog, useLoad } from "../../kit";
import { PolicyDialog, editPolicy } from "../policy_editor";
import { explained, pageOf } from "../shared";
import { t as shared } from "../texts";
import { BUILTIN_PREFIX, type Entity, type Holder, checkedName, documentAt, listEntities, listPolicies } from "./accounts";
import { membership, membershipsOf, named, policiesOf, policyId, policyName } from "./accounts";
import { EntityLink, choose } from "./holder";
import { t } from "./texts";

export const PolicyLink = ({ arn }: { arn: string }) => (
  <a class="name" href={pageOf("policies", policyId(arn))}>
    {policyName(arn)}
  </a>
);

export const PolicyKind = ({ arn }: { arn: string }) =>
  arn.startsWith(BUILTIN_PREFIX) ? <Badge>{t("builtin")}</Badge> : <Badge tone="info">{t("managed")}</Badge>;

const policyOptions = (except: string[]) => async (signal: AbortSignal) =>
  (await listPolicies(signal))
    .filter(({ arn }) => !except.includes(arn))
    .map(({ arn, name, builtin, description }) => [arn, builtin ? `${name} – ${description()}` : name] as const);

export const putInline = (holder: Holder, PolicyName: string, PolicyDocument: string, PreviousDocument?: string) =>
  iam(`Put${holder.kind}Policy`, { ...named(holder), PolicyName, PolicyDocument, PreviousDocument });

function NewInline({ holder, onClose }: { holder: Holder; onClose: () => void }) {
  const [typed, setTyped] = useState("");
  const save = async (document: string) => {
    const name = checkedName(typed);
    // IAM would replace a policy of the same name.
    const { inline } = await policiesOf(holder);
    if (inline.some((other) => other.toLowerCase() === name.toLowerCase())) throw new Error(shared("taken", { name }));
    await explained(putInline(holder, name, document, ""), { DeleteConflict: shared("taken", { name }) });
  };
  return (
    <PolicyDialog title={t("addInline")} submit={common("create")} kind="identity" save={save} onClose={onClose}>
      <TextField label={common("name")} hint={t("nameHint")} required value={typed} onChange={setTyped} />
    </PolicyDialog>
  );
}

export function Policies({ holder }: { holder: Holder }) {
  const { kind } = holder;
  const who = named(holder);
  const loaded = useLoad((signal) => policiesOf(holder, signal), [kind, holder.name]);
  const { data, reload } = loaded;
  const attach = () =>
    void choose({
      title: t("attach"),
      label: t("policy"),
      submit: t("attach"),
      options: policyOptions(data?.attached ?? []),
      action: (PolicyArn) => iam(`Attach${kind}Policy`, { ...who, PolicyArn }),
    }).then(reload);
  const end = (title: string, submit: string, action: () => Promise<unknown>) => () =>
    confirm({ title, body: t("policyEnds"), submit, danger: true, action }).then(reload);
  const attachedRow = (arn: string) => {
    const name = policyName(arn);
    const detach = end(t("detachNamed", { name }), t("detach"), () => iam(`Detach${kind}Policy`, { ...who, PolicyArn: arn }));
    return { name, arn, items: [{ label: t("detach"), icon: Unlink, run: detach }] as MenuItems };
  };
  const inlineRow = (name: string) => {
    const which = { ...who, PolicyName: name };
    const read = async () => documentAt(await iam(`Get${kind}Policy`, which), "PolicyDocument");
    const edit = () => editPolicy({ title: name, kind: "identity", read, save: (...texts) => putInline(holder, name, ...texts) });
    const remove = end(shared("deleteNamed", { name }), common("delete"), () => iam(`Delete${kind}Policy`, which));
    const items: MenuItems = [
      { label: common("edit"), icon: Pencil, run: edit },
      { label: common("delete"), icon: Trash2, danger: true, run: remove },
    ];
    return { name, arn: "", items };
  };
  const actions = data && (
    <>
      <Button icon={Plus} onClick={attach}>
        {t("attach")}
      </Button>
      <Button
        icon={FilePen}
        onClick={() => void openDialog((close) => <NewInline holder={holder} onClose={close} />).then(reload)}
      >
        {t("addInline")}
      </Button>
    </>
  );
  return (
    <Card title={t("policies")} subtitle={kind === "User" && t("alsoFromGroups")} actions={actions}>
      <Loaded of={loaded}>
        {({ attached, inline }) => (
          <Table
            label={t("policies")}
            rows={[...attached.map(attachedRow), ...inline.map(inlineRow)]}
            rowKey={({ arn, name }) => arn || name}
            columns={[
              {
                title: common("name"),
                cell: ({ arn, name }) => (arn ? <PolicyLink arn={arn} /> : <span class="name">{name}</span>),
              },
              { title: t("kind"), cell: ({ arn }) => (arn ? <PolicyKind arn={arn} /> : <Badge>{t("inline")}</Badge>) },
              {
                title: common("actions"),
                kind: "actions",
                cell: ({ name, items }) => <Menu label={common("actionsFor", { name })} items={items} />,
              },
            ]}
            empty={<p class="muted">{t("noPolicies")}</p>}
          />
        )}
      </Loaded>
    </Card>
  );
}

export function Boundary({ entity, reload }: { entity: Entity; reload: () => void }) {
  const { kind, boundary } = entity;
  const change = () =>
    void choose({
      title: t("boundary"),
      label: t("policy"),
      submit: common("save"),
      options: policyOptions([]),
      current: boundary,
      action: (arn) =>
        iam(`${arn ? "Put" : "Delete"}${kind}PermissionsBoundary`, { ...named(entity), PermissionsBoundary: arn || undefined }),
    }).then(reload);
  const button = (
    <Button icon={Pencil} onClick={change}>
      {common("edit")}
    </Button>
  );
  return (
    <Card title={t("boundary")} subtitle={t("boundaryHint")} actions={button}>
      <p class="muted">{boundary ? <PolicyLink arn={boundary} /> : common("none")}</p>
    </Card>
  );
}

/** The groups of a user, or the members of a group. */
export function Memberships({ holder }: { holder: Entity }) {
  const ofUser = holder.kind === "User";
  const other = ofUser ? "Group" : "User";
  const [title, adding] = ofUser ? [t("groups"), t("addToGroup")] : [t("members"), t("addMember")];
  const loaded = useLoad((signal) => membershipsOf(holder, signal), [holder.kind, holder.name]);
  const present = new Set(loaded.data?.map(({ name }) => name));
  const add = () =>
    void choose({
      title: adding,
      label: t(other),
      several: true,
      submit: common("add"),
      options: async (signal) =>
        (await listEntities(other, signal)).flatMap(({ name, label, disabled }) =>
          disabled || present.has(name) ? [] : [[name, label] as const],
        ),
      action: (name) => iam("AddUserToGroup", membership(holder, name)),
    }).then(loaded.reload);
  const remove = ({ id, name, label }: Entity) => {
    void confirm({
      title: t("leaveGroup", ofUser ? { user: holder.label, group: label } : { user: label, group: holder.label }),
      body: (
        <>
          <p>{t("leaveGroupHint")}</p>
          <AccountLosses of={ofUser ? { user: holder.id, group: id } : { user: id, group: holder.id }} />
        </>
      ),
      submit: common("remove"),
      danger: true,
      action: () => iam("RemoveUserFromGroup", membership(holder, name)),
    }).then(loaded.reload);
  };
  const button = loaded.data && (
    <Button icon={Plus} onClick={add}>
      {adding}
    </Button>
  );
  return (
    <Card title={title} actions={button}>
      <Loaded of={loaded}>
        {(rows) => (
          <Table
            label={title}
            rows={rows}
            rowKey={({ name }) => name}
            columns={[
              { title: common("name"), cell: (entity) => <EntityLink entity={entity} /> },
              {
                title: common("actions"),
                kind: "actions",
                cell: (entity) => (
                  <Button kind="quiet" icon={X} label={t("removeNamed", { name: entity.label })} onClick={() => remove(entity)} />
                ),
              },
            ]}
            empty={<p class="muted">{t(ofUser ? "inNoGroup" : "noMembers")}</p>}
          />
        )}
      </Loaded>
    </Card>
  );
}
