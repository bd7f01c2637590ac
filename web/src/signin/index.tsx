// What a browser shows until it has a usable session, and the pages that stand outside of the application.
import { useEffect, useState } from "preact/hooks";
import { type Server, server, session, signOut } from "../api/session";
import { Button, Copyable, Form, Loading, messageOf, Notice, route, TextField } from "../kit";
import { unsentCount } from "../upload/queue";
import { DeviceApproval } from "./device";
import { Frame } from "./frame";
import { finishWithProvider, isBackFromProvider, leaveForProvider } from "./openid";
import { lastTenant, signInWithPassword } from "./password";
import { PasswordForm } from "./password_form";
import { t } from "./texts";
import { Welcome } from "./welcome";

function PasswordSignIn() {
  const [tenant, setTenant] = useState(lastTenant);
  const [user, setUser] = useState("");
  const [password, setPassword] = useState("");
  const [code, setCode] = useState("");
  const [recovers, setRecovers] = useState(false);
  return (
    <Form submit={t("signIn")} onSubmit={() => signInWithPassword(tenant, user, password, code)}>
      <TextField label={t("user")} autocomplete="username" required autofocus value={user} onChange={setUser} />
      <TextField
        label={t("password")}
        type="password"
        autocomplete="current-password"
        required
        value={password}
        onChange={setPassword}
      />
      <div class="signin-pair">
        <TextField label={t("tenant")} placeholder="default" value={tenant} onChange={setTenant} />
        <TextField
          label={t(recovers ? "recoveryCode" : "code")}
          placeholder={recovers ? "xxxx-xxxx-…" : t("codeHint")}
          autocomplete="one-time-code"
          {...(!recovers && { inputMode: "numeric" })}
          value={code}
          onChange={setCode}
        />
      </div>
      {!recovers && (
        <button type="button" class="signin-link small" onClick={() => setRecovers(true)}>
          {t("useRecoveryCode")}
        </button>
      )}
    </Form>
  );
}

function SignIn({ insecure, openid }: Server) {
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
      <PasswordSignIn />
      <p class="muted small">{t("rootHint")}</p>
    </>
  );
}

export default function Entrance() {
  const [page, secret = "", device = ""] = route.value.path;
  if (page === "welcome" && server.value?.sign_in) return <Welcome key={secret} token={secret} />;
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
    return <DeviceApproval key={secret} session={session.value} digest={secret} suggested={device} />;
  return (
    <Frame title={t("signIn")}>
      {page === "device" && <p class="muted">{t("signInForDevice")}</p>}
      <SignIn {...server.value} />
    </Frame>
  );
}
