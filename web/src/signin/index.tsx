// What a browser shows until it has a usable session.
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { ApiError } from "../api/http";
import { type Server, server, session, signIn, signOut } from "../api/session";
import { Button, Copyable, Form, Loading, Logo, messageOf, Notice, Preferences, TextField } from "../kit";
import { unsentCount } from "../upload/queue";
import { finishWithProvider, isBackFromProvider, leaveForProvider } from "./openid";
import { PasswordForm } from "./password_form";
import "./signin.css";
import { t } from "./texts";

const TENANT_ITEM = "gabion.tenant";

function Frame({ title, children }: { title: string; children: ComponentChildren }) {
  useEffect(() => void (document.title = `${title} · Gabion`), [title]);
  return (
    <main class="signin">
      <div class="row">
        <span class="row grow">
          <Logo />
        </span>
        <Preferences />
      </div>
      <div class="card">
        <h1>{title}</h1>
        {children}
      </div>
      <a class="muted small" href="licenses.txt">
        {t("licenses")}
      </a>
    </main>
  );
}

function translated(error: unknown): unknown {
  if (!(error instanceof ApiError)) return error;
  if (error.code === "SignInFailed") return new Error(t("failed"));
  return error.code === "SlowDown" ? new Error(t("tooMany")) : error;
}

function PasswordSignIn() {
  const [tenant, setTenant] = useState(() => localStorage.getItem(TENANT_ITEM) ?? "");
  const [user, setUser] = useState("");
  const [password, setPassword] = useState("");
  const [code, setCode] = useState("");
  const submit = async () => {
    try {
      await signIn({ tenant, user, password, code: code.normalize("NFKC") });
    } catch (error) {
      throw translated(error);
    }
    localStorage.setItem(TENANT_ITEM, tenant.trim());
  };
  return (
    <Form submit={t("signIn")} onSubmit={submit}>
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
          label={t("code")}
          placeholder={t("codeHint")}
          autocomplete="one-time-code"
          inputMode="numeric"
          value={code}
          onChange={setCode}
        />
      </div>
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
      </Frame>
    );
  }
  return (
    <Frame title={t("signIn")}>
      <SignIn {...server.value} />
    </Frame>
  );
}
