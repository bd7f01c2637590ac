import { Users } from "lucide";
import { useState } from "preact/hooks";
import { FormDialog, TextField, common, navigate } from "../../kit";
import { pageOf } from "../shared";
import { checkedName, create } from "./accounts";
import { DisplayNameField } from "./display_name";
import { HolderList, HolderPage } from "./holder";
import { Memberships, Policies } from "./permissions";
import { t } from "./texts";

function NewGroup({ onClose }: { onClose: () => void }) {
  const [typed, setTyped] = useState("");
  const [displayName, setDisplayName] = useState("");
  const submit = async () => {
    const name = checkedName(typed);
    await create("Group", name, { DisplayName: displayName.trim() });
    navigate(pageOf("groups", name));
  };
  return (
    <FormDialog title={t("createGroup")} submit={common("create")} onSubmit={submit} onClose={onClose}>
      <TextField label={common("name")} hint={t("nameHint")} required value={typed} onChange={setTyped} />
      <DisplayNameField value={displayName} onChange={setDisplayName} />
    </FormDialog>
  );
}

export const GroupList = () => <HolderList kind="Group" icon={Users} dialog={NewGroup} />;

export function GroupPage({ name }: { name: string }) {
  return (
    <HolderPage kind="Group" name={name}>
      {(group) => [<Memberships holder={group} />, <Policies holder={group} />]}
    </HolderPage>
  );
}
