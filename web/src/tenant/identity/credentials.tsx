// What an administrator does with another user's password, second factor and access keys.
import { Trash2 } from "lucide";
import { AccessKeys } from "../../account/access_keys";
import { iam } from "../../api/iam";
import { isLoopback } from "../../api/loopback";
import { server } from "../../api/session";
import { xmlText } from "../../api/xml";
import {
  Badge,
  Button,
  Card,
  Checkbox,
  CopyButton,
  Copyable,
  Dialog,
  Facts,
  FormDialog,
  Loaded,
  Notice,
  TextField,
} from "../../kit";
import { common, confirm, openDialog, useDraft, useLoad } from "../../kit";
import { caller, orElse } from "../shared";
import { removeSecondFactors, secondFactorsOf } from "./accounts";
import { MailAddress, askToInvite, loadMailAddress } from "./mail_address";
import { createPasswordLink, usersAddress } from "./password_link";
import { t } from "./texts";

/** Has every class of characters that a password policy can demand, and none that look alike. */
export function randomPassword(): string {
  const alphabet = "abcdefghijkmnpqrstuvwxyzABCDEFGHJKLMNPQRSTUVWXYZ23456789";
  const group = () =>
    [...crypto.getRandomValues(new Uint32Array(6))].map((random) => alphabet[random % alphabet.length]).join("");
  for (;;) {
    const password = [group(), group(), group()].join("-");
    if ([/[a-z]/, /[A-Z]/, /\d/].every((wanted) => wanted.test(password))) return password;
  }
}

export function showSignIn(user: string, password: string) {
  const address = usersAddress();
  const isLocal = isLoopback(address.hostname);
  const facts = [
    ...(isLocal ? [] : [[t("address"), address.href] as const]),
    [t("tenant"), caller().tenant],
    [t("User"), user],
    [t("password"), password],
  ] as const;
  return openDialog((close) => (
    <Dialog title={t("signInDetails", { name: user })} onClose={close}>
      <Notice tone="warning">{t("shownOnce")}</Notice>
      <Facts facts={facts.map(([label, text]) => [label, <Copyable text={text} />])} />
      {isLocal && <Notice>{t("loopback", { host: address.host })}</Notice>}
      <div class="row buttons">
        <Button kind="primary" onClick={close}>
          {common("done")}
        </Button>
        <CopyButton text={facts.map((fact) => fact.join(": ")).join("\n")}>{t("copyAll")}</CopyButton>
      </div>
    </Dialog>
  ));
}

export const setPassword = (exists: boolean, UserName: string, Password: string, PasswordResetRequired: boolean) =>
  iam(exists ? "UpdateLoginProfile" : "CreateLoginProfile", { UserName, Password, PasswordResetRequired });

function PasswordDialog({ user, exists, onClose }: { user: string; exists: boolean; onClose: () => void }) {
  const [{ password, mustChange }, bind] = useDraft(() => ({ password: randomPassword(), mustChange: true }));
  const save = async () => {
    await setPassword(exists, user, password, mustChange);
    void showSignIn(user, password);
  };
  return (
    <FormDialog title={t(exists ? "resetPassword" : "setPassword")} submit={common("save")} onSubmit={save} onClose={onClose}>
      <TextField label={t("password")} required {...bind("password")} />
      <Checkbox label={t("mustChange")} {...bind("mustChange")} />
    </FormDialog>
  );
}

function Password({ user, onChange }: { user: string; onChange: () => void }) {
  const loaded = useLoad(
    async (signal) => {
      const profile = await orElse(iam("GetLoginProfile", { UserName: user }, signal), "NoSuchEntity", undefined);
      if (!profile) return "notSet";
      return xmlText(profile, "LoginProfile/PasswordResetRequired") === "true" ? "temporary" : "hasPassword";
    },
    [user],
  );
  const exists = loaded.data !== "notSet";
  const set = () =>
    void openDialog((close) => <PasswordDialog {...{ user, exists }} onClose={close} />)
      .then(loaded.reload)
      .then(onChange);
  const link = () => (exists || !server.value?.mail ? createPasswordLink(user, exists) : askToInvite(user).then(onChange));
  const remove = () =>
    void confirm({
      title: t("removePassword"),
      body: t("removePasswordHint"),
      submit: common("remove"),
      danger: true,
      action: () => iam("DeleteLoginProfile", { UserName: user }),
    }).then(loaded.reload);
  return (
    <Card title={t("password")} subtitle={t("passwordHint")}>
      <Loaded of={loaded}>
        {(state) => (
          <div class="row">
            <span class="grow" style={{ minWidth: "max-content" }}>
              <Badge tone={state === "hasPassword" ? "good" : exists ? "warning" : undefined}>{t(state)}</Badge>
            </span>
            <Button onClick={link}>{t(exists ? "resetLink" : "invitationLink")}</Button>
            <Button onClick={set}>{t(exists ? "resetPassword" : "setPassword")}</Button>
            {exists && <Button icon={Trash2} label={t("removePassword")} onClick={remove} />}
          </div>
        )}
      </Loaded>
    </Card>
  );
}

function SecondFactor({ user }: { user: string }) {
  const loaded = useLoad((signal) => secondFactorsOf(user, signal), [user]);
  const remove = () =>
    void confirm({
      title: t("removeSecondFactor"),
      body: t("removeSecondFactorHint"),
      submit: common("remove"),
      danger: true,
      action: () => removeSecondFactors(user),
    }).then(loaded.reload);
  return (
    <Card title={t("secondFactor")} subtitle={t("secondFactorHint")}>
      <Loaded of={loaded}>
        {({ length }) => (
          <div class="row">
            <span class="grow">{length > 0 ? <Badge tone="good">{t("on")}</Badge> : <Badge>{t("notSet")}</Badge>}</span>
            {length > 0 && <Button onClick={remove}>{common("remove")}</Button>}
          </div>
        )}
      </Loaded>
    </Card>
  );
}

export function Credentials({ user, fromDirectory }: { user: string; fromDirectory: boolean }) {
  const mail = useLoad((signal) => loadMailAddress(user, signal), [user]);
  return (
    <>
      <div class="columns">
        {fromDirectory ? (
          <Card title={t("password")}>
            <p class="muted">{t("directoryPassword")}</p>
          </Card>
        ) : (
          <Password user={user} onChange={mail.reload} />
        )}
        <SecondFactor user={user} />
      </div>
      {(server.value?.mail || mail.data?.address) && <MailAddress user={user} loaded={mail} />}
      <AccessKeys user={user} />
    </>
  );
}
