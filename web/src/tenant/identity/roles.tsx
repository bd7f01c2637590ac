import { KeyRound, Pencil } from "lucide";
import { iam } from "../../api/iam";
import { Button, Card, Facts, FormDialog, Name, Select, TextField } from "../../kit";
import { attempt, common, formatDuration, navigate, openDialog, useDraft } from "../../kit";
import { PolicyDialog, PolicyText, editPolicy } from "../policy_editor";
import { Sections, pageOf } from "../shared";
import { type Entity, checkedName, create, getEntity, named } from "./accounts";
import { HolderList, HolderPage } from "./holder";
import { Boundary, Policies } from "./permissions";
import { Tester } from "./tester";
import { t } from "./texts";

function NewRole({ onClose }: { onClose: () => void }) {
  const [draft, bind] = useDraft({ name: "", description: "" });
  const save = async (AssumeRolePolicyDocument: string) => {
    const name = checkedName(draft.name);
    await create("Role", name, { AssumeRolePolicyDocument, Description: draft.description.trim() });
    navigate(pageOf("roles", name));
  };
  return (
    <PolicyDialog title={t("createRole")} submit={common("create")} kind="trust" save={save} onClose={onClose}>
      <div class="tenant-fields">
        <TextField label={common("name")} required {...bind("name")} />
        <TextField label={t("description")} {...bind("description")} />
      </div>
      <div>
        <h3>{t("trust")}</h3>
        <p class="muted">{t("trustHint")}</p>
      </div>
    </PolicyDialog>
  );
}

export const RoleList = () => <HolderList kind="Role" icon={KeyRound} dialog={NewRole} />;

const SESSION_HOURS = [1, 2, 4, 8, 12];

function SettingsDialog({ role, onClose }: { role: Entity; onClose: () => void }) {
  const [draft, bind] = useDraft(role);
  // The role's own length may be none of the usual ones.
  const lengths = [...new Set([Number(role.sessionSeconds), ...SESSION_HOURS.map((hours) => hours * 3600)])].sort(
    (a, b) => a - b,
  );
  const ifEdited = (key: "description" | "sessionSeconds") => (draft[key] === role[key] ? undefined : draft[key].trim());
  const save = () =>
    iam("UpdateRole", { ...named(role), Description: ifEdited("description"), MaxSessionDuration: ifEdited("sessionSeconds") });
  return (
    <FormDialog title={t("settings")} submit={common("save")} onSubmit={save} onClose={onClose}>
      <TextField label={t("description")} {...bind("description")} />
      <Select
        label={t("longestSession")}
        options={lengths.map((seconds) => [`${seconds}`, formatDuration(seconds)])}
        {...bind("sessionSeconds")}
      />
    </FormDialog>
  );
}

function Trust({ role, reload }: { role: Entity; reload: () => void }) {
  const editTrust = () =>
    editPolicy({
      title: t("trust"),
      kind: "trust",
      read: async () => (await getEntity(role)).trust,
      save: (PolicyDocument, PreviousDocument) =>
        iam("UpdateAssumeRolePolicy", { ...named(role), PolicyDocument, PreviousDocument }),
    });
  const editSettings = () => openDialog((close) => <SettingsDialog role={role} onClose={close} />);
  const button = (edit: () => Promise<void>) => (
    <Button icon={Pencil} onClick={() => void attempt(edit).then(reload)}>
      {common("edit")}
    </Button>
  );
  return (
    <>
      <Card title={t("trust")} subtitle={t("trustHint")} actions={button(editTrust)}>
        <PolicyText text={role.trust} />
      </Card>
      <Card title={t("settings")} actions={button(editSettings)}>
        <Facts
          facts={[
            [t("descriptionColumn"), <Name>{role.description || "–"}</Name>],
            [t("longestSession"), formatDuration(Number(role.sessionSeconds))],
          ]}
        />
      </Card>
    </>
  );
}

export function RolePage({ name }: { name: string }) {
  return (
    <HolderPage kind="Role" name={name}>
      {(role, reload) => (
        <Sections
          sections={[
            ["permissions", t("permissions"), [<Policies holder={role} />, <Boundary entity={role} reload={reload} />]],
            ["trust", t("trust"), <Trust role={role} reload={reload} />],
            ["tester", t("tester"), <Tester arn={role.arn} />],
          ]}
        />
      )}
    </HolderPage>
  );
}
