// What a browser shows until it has a usable session, and the pages that stand outside of the application.
import { useEffect, useState } from "preact/hooks";
import { organization, type Server, server, session, signOut } from "../api/session";
import { hasCode } from "../files/errors";
import { Button, Checkbox, common, Copyable, Form, Loading, messageOf, Notice, route, TextField, useDraft } from "../kit";
import { unsentCount } from "../upload/queue";
import { AppPage, DeviceApproval } from "./device";
import { ForgotPassword } from "./forgot";
import { Frame } from "./frame";
import { finishWithProvider, isBackFromProvider, leaveForProvider } from "./openid";
import { lastTenant, signInWithPassword } from "./password";
import { PasswordForm } from "./password_form";
import { t } from "./texts";
import { Welcome } from "./welcome";

function CodeStep({ submit, back }: { submit: (code: string) => Promise<void>; back: () => void }) {
  const [code, setCode] = useState("");
  useEffect(() => document.querySelector<HTMLElement>("[autocomplete=one-time-code]")?.focus(), []);
  return (
    <Form submit={t("signIn")} onSubmit={() => submit(code)} buttons={<Button onClick={back}>{common("cancel")}</Button>}>
      <TextField
        label={t("code")}
        hint={t("orRecoveryCode")}
        autocomplete="one-time-code"
        required
        value={code}
        onChange={setCode}
      />
    </Form>
  );
}

function PasswordSignIn({ several_tenants, admin_port, mail }: Server) {
  const [{ tenant, user, password, stay }, bind] = useDraft({ tenant: lastTenant(), user: "", password: "", stay: false });
  const [needsCode, setNeedsCode] = useState(false);
  const [hasForgotten, setHasForgotten] = useState(false);
  const submit = (code: string) =>
    signInWithPassword(several_tenants ? tenant : "", user, password, code, stay).catch((error: unknown) => {
      if (!hasCode(error, "CodeNeeded")) throw error;
      setNeedsCode(true);
    });
  if (hasForgotten)
    return <ForgotPassword typed={{ tenant, user }} severalTenants={several_tenants} back={() => setHasForgotten(false)} />;
  if (needsCode) return <CodeStep submit={submit} back={() => setNeedsCode(false)} />;
  return (
    <>
      <Form submit={t("signIn")} onSubmit={() => submit("")}>
        <TextField label={t(mail ? "userOrAddress" : "user")} autocomplete="username" required autofocus {...bind("user")} />
        <TextField label={t("password")} type="password" autocomplete="current-password" required {...bind("password")} />
        {several_tenants && <TextField label={t("tenant")} hint={t("tenantHint")} {...bind("tenant")} />}
        {organization.value?.stay_signed_in !== false && <Checkbox label={t("stay")} {...bind("stay")} />}
      </Form>
      {mail && (
        <Button kind="quiet" onClick={() => setHasForgotten(true)}>
          {t("forgot")}
        </Button>
      )}
      {admin_port && <p class="muted small">{t("rootHint")}</p>}
    </>
  );
}

function SignIn(props: Server) {
  const { insecure, openid } = props;
  const [returning, setReturning] = useState(isBackFromProvider);
  const [failure, setFailure] = useState<unknown>();
  useEffect(() => {
    if (!returning) return;
    finishWithProvider().catch((error: unknown) => {
      setFailure(error);
      setReturning(false);
    });
  }, []);
  if (returning) return <Loading />;
  const unsent = unsentCount();
  return (
    <>
      {unsent > 0 && (
        <Notice tone="warning" title={t("unsent", { count: unsent })}>
          {t(openid ? "unsentWithProvider" : "unsentHint")}
        </Notice>
      )}
      {insecure && <Notice tone="warning">{t("insecure")}</Notice>}
      {!!failure && <Notice tone="bad">{messageOf(failure)}</Notice>}
      {openid && (
        <>
          <Button onClick={() => leaveForProvider().catch(setFailure)}>{t("withProvider", { name: openid })}</Button>
          <p class="signin-or muted small">{t("or")}</p>
        </>
      )}
      <PasswordSignIn {...props} />
    </>
  );
}

export default function Entrance() {
  const [page, secret = "", more = ""] = route.value.path;
  if (page === "welcome" && server.value?.sign_in) return <Welcome key={secret} token={secret} mailCode={more} />;
  if (session.value?.must_change_password) {
    return (
      <Frame title={t("choosePassword")}>
        <p class="muted">{t("mustChange")}</p>
        <PasswordForm buttons={<Button onClick={signOut}>{t("signOut")}</Button>} />
      </Frame>
    );
  }
  if (!server.value?.sign_in) {
    return (
      <Frame title={t("needsTls")}>
        <p>{t("needsTlsHint")}</p>
        <Copyable text="--web-plain-http yes" />
        <p>{t("howToEncrypt")}</p>
      </Frame>
    );
  }
  if (page === "device" && session.value)
    return <DeviceApproval key={secret} session={session.value} digest={secret} suggested={more} />;
  if (page === "app" && session.value) return <AppPage key={secret} session={session.value} request={secret} />;
  return (
    <Frame title={t("signIn")}>
      {(page === "device" || page === "app") && <p class="muted">{t("signInForDevice")}</p>}
      <SignIn {...server.value} />
    </Frame>
  );
}
