import { Eye, Pencil, Plus, Trash2, Undo2 } from "lucide";
import { iam, iamList } from "../../api/iam";
import { xmlAll, xmlText } from "../../api/xml";
import { Badge, Button, Card, Dialog, Loaded, Menu, Name, Page, Table, TextField } from "../../kit";
import { attempt, common, confirm, formatDateTime, formatNumber, navigate, openDialog, useDraft, useLoad } from "../../kit";
import { PolicyDialog, PolicyText, editPolicy } from "../policy_editor";
import { LinkTo, Listing, Sections, explained, pageOf } from "../shared";
import { t as shared } from "../texts";
import { type Kind, PART, checkedName, create, documentAt, entityOf, listPolicies, policyId } from "./accounts";
import { Arn, DeleteButton } from "./holder";
import { PolicyKind, PolicyLink } from "./permissions";
import { Tester } from "./tester";
import { t } from "./texts";

const VERSIONS_MAX = 5;

function NewPolicy({ onClose }: { onClose: () => void }) {
  const [draft, bind] = useDraft({ name: "", description: "" });
  const save = async (PolicyDocument: string) => {
    const name = checkedName(draft.name);
    await create("Policy", name, { PolicyDocument, Description: draft.description.trim() });
    navigate(pageOf("policies", name));
  };
  return (
    <PolicyDialog title={t("createPolicy")} submit={common("create")} kind="identity" save={save} onClose={onClose}>
      <div class="tenant-fields">
        <TextField label={common("name")} required {...bind("name")} />
        <TextField label={t("description")} {...bind("description")} />
      </div>
    </PolicyDialog>
  );
}

export function PolicyList() {
  const policies = useLoad(async (signal) => (await listPolicies(signal)).sort((a, b) => +a.builtin - +b.builtin), []);
  const listing = (
    <Listing
      label={t("policies")}
      link={({ arn }) => <PolicyLink arn={arn} />}
      of={policies}
      columns={[
        { title: t("kind"), cell: ({ arn }) => <PolicyKind arn={arn} /> },
        { title: t("descriptionColumn"), optional: true, cell: ({ description }) => <Name>{description()}</Name> },
        { title: t("attachments"), kind: "number", optional: true, cell: ({ attachments }) => formatNumber(attachments) },
      ]}
    />
  );
  const button = (
    <Button kind="primary" icon={Plus} onClick={() => void openDialog((close) => <NewPolicy onClose={close} />)}>
      {t("createPolicy")}
    </Button>
  );
  return (
    <Page title={t("policies")} subtitle={t("policiesHint")} actions={button}>
      <Sections
        sections={[
          ["all", t("policies"), listing],
          ["tester", t("tester"), <Tester />],
        ]}
      />
    </Page>
  );
}

/** The newest first. */
async function versionsOf(PolicyArn: string, signal?: AbortSignal) {
  return (await iamList("ListPolicyVersions", "Versions", { PolicyArn }, signal)).map((member) => ({
    id: xmlText(member, "VersionId"),
    current: xmlText(member, "IsDefaultVersion") === "true",
    created: xmlText(member, "CreateDate"),
  }));
}
type Version = Awaited<ReturnType<typeof versionsOf>>[number];

async function documentOf(PolicyArn: string, version: Version | undefined, signal?: AbortSignal) {
  return documentAt(await iam("GetPolicyVersion", { PolicyArn, VersionId: version?.id }, signal), "PolicyVersion/Document");
}

const currentOf = (versions: Version[]) => versions.find(({ current }) => current);

const deleteVersion = (PolicyArn: string, { id }: Version, body: string) =>
  confirm({
    title: shared("deleteNamed", { name: id }),
    body,
    submit: common("delete"),
    danger: true,
    action: () => iam("DeletePolicyVersion", { PolicyArn, VersionId: id }),
  });

async function addVersion(PolicyArn: string, title: string) {
  const versions = await versionsOf(PolicyArn);
  const oldest = versions.findLast(({ current }) => !current);
  if (oldest && versions.length >= VERSIONS_MAX && !(await deleteVersion(PolicyArn, oldest, t("makeRoom")))) return;
  await editPolicy({
    title,
    kind: "identity",
    read: async () => documentOf(PolicyArn, currentOf(await versionsOf(PolicyArn))),
    save: (PolicyDocument, PreviousDocument) =>
      iam("CreatePolicyVersion", { PolicyArn, PolicyDocument, PreviousDocument, SetAsDefault: true }),
  });
}

function Versions({ arn, versions, reload }: { arn: string; versions: Version[]; reload: () => void }) {
  const view = async (version: Version) => {
    const text = await documentOf(arn, version);
    await openDialog((close) => (
      <Dialog title={version.id} size="wide" onClose={close}>
        <PolicyText text={text} />
      </Dialog>
    ));
  };
  const menu = (version: Version) => {
    const use = () => iam("SetDefaultPolicyVersion", { PolicyArn: arn, VersionId: version.id }).then(reload);
    const remove = () => deleteVersion(arn, version, t("versionGone")).then(reload);
    if (version.current) return <Badge tone="good">{t("inUse")}</Badge>;
    return (
      <Menu
        label={common("actionsFor", { name: version.id })}
        items={[
          { label: t("view"), icon: Eye, run: () => view(version) },
          { label: t("useVersion"), icon: Undo2, run: use },
          { label: common("delete"), icon: Trash2, danger: true, run: remove },
        ]}
      />
    );
  };
  return (
    <Card title={t("versions")} subtitle={t("versionsHint")}>
      <Table
        label={t("versions")}
        rows={versions}
        rowKey={({ id }) => id}
        columns={[
          { title: common("name"), cell: ({ id }) => id },
          { title: shared("created"), cell: ({ created }) => formatDateTime(created) },
          { title: common("actions"), kind: "actions", cell: menu },
        ]}
      />
    </Card>
  );
}

function Attachments({ arn }: { arn: string }) {
  const holders = useLoad(
    async (signal) => {
      const result = await iam("ListEntitiesForPolicy", { PolicyArn: arn }, signal);
      const ofKind = (kind: Kind) => xmlAll(result, `Policy${kind}s/member`).map((member) => entityOf(kind, member));
      return [...ofKind("User"), ...ofKind("Group"), ...ofKind("Role")];
    },
    [arn],
  );
  return (
    <Card title={t("attachedTo")}>
      <Loaded of={holders}>
        {(rows) => (
          <Table
            label={t("attachedTo")}
            rows={rows}
            rowKey={({ kind, name }) => `${kind}/${name}`}
            columns={[
              { title: common("name"), cell: ({ kind, name, label }) => <LinkTo part={PART[kind]} name={name} label={label} /> },
              { title: t("kind"), cell: ({ kind }) => t(kind) },
            ]}
            empty={<p class="muted">{t("notAttached")}</p>}
          />
        )}
      </Loaded>
    </Card>
  );
}

export function PolicyPage({ name: id }: { name: string }) {
  const loaded = useLoad(
    async (signal) => {
      // The ARN holds a path, which the address does not.
      const policy = (await listPolicies(signal)).find(({ arn }) => policyId(arn).toLowerCase() === id.toLowerCase());
      if (!policy) throw new Error(t("noSuchPolicy"));
      const versions = await versionsOf(policy.arn, signal);
      return { ...policy, versions, text: await documentOf(policy.arn, currentOf(versions), signal) };
    },
    [id],
  );
  const { data, reload } = loaded;
  const remove = (PolicyArn: string) => explained(iam("DeletePolicy", { PolicyArn }), { DeleteConflict: t("policyInUse") });
  return (
    <Page
      title={data?.name ?? id.replace(/^aws:/, "")}
      subtitle={data && <Arn arn={data.arn} />}
      breadcrumb={[{ label: t("policies"), href: pageOf("policies") }]}
      actions={
        data?.builtin === false && (
          <DeleteButton part="policies" name={data.name} body={t("deletePolicy")} action={() => remove(data.arn)} />
        )
      }
    >
      <Loaded of={loaded}>
        {({ name, arn, builtin, description, versions, text }) => {
          const edit = (
            <Button icon={Pencil} onClick={() => void attempt(() => addVersion(arn, name)).then(reload)}>
              {common("edit")}
            </Button>
          );
          const overview = (
            <>
              <Card
                title={t("document")}
                subtitle={<Name>{description()}</Name>}
                actions={builtin ? <PolicyKind arn={arn} /> : edit}
              >
                <PolicyText text={text} />
              </Card>
              <Attachments arn={arn} />
            </>
          );
          return (
            <Sections
              sections={[
                ["document", t("document"), overview],
                !builtin && ["versions", t("versions"), <Versions {...{ arn, versions, reload }} />],
                ["tester", t("tester"), <Tester document={text} />],
              ]}
            />
          );
        }}
      </Loaded>
    </Page>
  );
}
