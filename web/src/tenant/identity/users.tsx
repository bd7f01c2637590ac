import { User } from "lucide";
import { useState } from "preact/hooks";
import { iam, selfServicePolicy } from "../../api/iam";
import { Checkbox, FormDialog, Select, TextField, common, messageOf, navigate, useDraft } from "../../kit";
import { LimitsCard } from "../limits";
import { Sections, caller, mayViewUsage, pageOf } from "../shared";
import { BUILTIN_PREFIX, checkedName, create } from "./accounts";
import { Credentials, randomPassword, setPassword, showSignIn } from "./credentials";
import { DisplayNameField } from "./display_name";
import { HolderList, HolderPage } from "./holder";
import { createPasswordLink } from "./password_link";
import { Boundary, Memberships, Policies, putInline } from "./permissions";
import { Tester } from "./tester";
import { t } from "./texts";

const LEVELS = ["AmazonS3ReadOnlyAccess", "AmazonS3FullAccess", "AdministratorAccess"] as const;

export function NewUser({ administrator, onClose }: { administrator?: boolean; onClose: () => void }) {
  const [draft, bind] = useDraft(() => ({
    name: "",
    displayName: "",
    level: administrator ? "AdministratorAccess" : "",
    signsIn: true,
    invites: true,
    password: randomPassword(),
    mustChange: true,
    selfService: true,
  }));
  // It takes several requests. After a refused password, for example, the next attempt continues with the same user.
  const [done, setDone] = useState({ user: false, password: false });
  const submit = async () => {
    const { level, signsIn, invites, password } = draft;
    const name = checkedName(draft.name);
    if (!done.user) await create("User", name, { DisplayName: draft.displayName.trim(), Link: String(signsIn && invites) });
    setDone({ ...done, user: true });
    try {
      if (signsIn && !invites) {
        await setPassword(done.password, name, password, draft.mustChange);
        setDone({ user: true, password: true });
      }
      if (signsIn && draft.selfService)
        await putInline({ kind: "User", name }, "SelfService", selfServicePolicy(caller().tenant));
      if (level) await iam("AttachUserPolicy", { UserName: name, PolicyArn: BUILTIN_PREFIX + level });
      if (signsIn && invites) await createPasswordLink(name, done.password);
    } catch (error) {
      throw new Error(t("partlyCreated", { name, reason: messageOf(error) }));
    }
    if (!signsIn) navigate(pageOf("users", name, "credentials"));
    else if (!invites) void showSignIn(name, password);
  };
  return (
    <FormDialog title={t("createUser")} submit={common(done.user ? "save" : "create")} onSubmit={submit} onClose={onClose}>
      <TextField label={common("name")} hint={t("nameHint")} required disabled={done.user} {...bind("name")} />
      <DisplayNameField disabled={done.user} {...bind("displayName")} />
      <Select
        label={t("access")}
        options={[["", t("ownFiles")], ...LEVELS.map((level) => [level, t(level)] as const)]}
        {...bind("level")}
      />
      <Checkbox label={t("signsIn")} hint={!draft.signsIn && t("signsInHint")} disabled={done.password} {...bind("signsIn")} />
      {draft.signsIn && (
        <>
          <Checkbox label={t("invites")} {...bind("invites")} />
          {!draft.invites && <TextField label={t("password")} required {...bind("password")} />}
          {!draft.invites && <Checkbox label={t("mustChange")} {...bind("mustChange")} />}
          <Checkbox label={t("selfService")} {...bind("selfService")} />
        </>
      )}
    </FormDialog>
  );
}

export const UserList = () => <HolderList kind="User" icon={User} dialog={NewUser} />;

export function UserPage({ name }: { name: string }) {
  return (
    <HolderPage kind="User" name={name}>
      {(user, reload) => (
        <Sections
          sections={[
            [
              "permissions",
              t("permissions"),
              [<Policies holder={user} />, <Memberships holder={user} />, <Boundary entity={user} reload={reload} />],
            ],
            ["credentials", t("credentials"), <Credentials user={user.name} fromDirectory={user.fromDirectory} />],
            mayViewUsage() && ["quota", t("quota"), <LimitsCard of="user" name={user.name} />],
            ["tester", t("tester"), <Tester arn={user.arn} />],
          ]}
        />
      )}
    </HolderPage>
  );
}
