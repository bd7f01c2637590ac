// The pages that `gabion-sync login --browser` and Nextcloud's apps open.
import { useState } from "preact/hooks";
import { sendJson } from "../api/http";
import { type Session, signOut } from "../api/session";
import { Button, Form, Loaded, messageOf, navigate, Notice, TextField, useDraft, useLoad } from "../kit";
import { Frame } from "./frame";
import { t } from "./texts";

async function switchUser() {
  const here = location.hash;
  await signOut().finally(() => navigate(here, true));
}

export function DeviceApproval({ session, digest, suggested }: { session: Session; digest: string; suggested: string }) {
  const [{ code, name }, bind] = useDraft({ code: "", name: suggested });
  const [isApproved, setIsApproved] = useState(false);
  if (isApproved) {
    return (
      <Frame title={t("approved")}>
        <p>{t("approvedHint")}</p>
        <Button href="#/account">{t("toAccount")}</Button>
      </Frame>
    );
  }
  const submit = async () => {
    await sendJson("POST", "devices/approve", { body: { digest, name, code: code.normalize("NFKC") } }).catch(
      (error: unknown) => {
        throw messageOf(error).includes("not the code") ? new Error(t("wrongDeviceCode")) : error;
      },
    );
    setIsApproved(true);
  };
  return (
    <Frame title={t("connectDevice")}>
      <p>{session.root ? t("rootHasNoDevices") : t("deviceGets", { user: session.user })}</p>
      <Notice tone="warning">{t("deviceWarning")}</Notice>
      <Form
        submit={t("approve")}
        disabled={session.root}
        onSubmit={submit}
        buttons={<Button onClick={switchUser}>{t("otherUser")}</Button>}
      >
        <TextField label={t("deviceCode")} placeholder="xxxx-xxxx" required autofocus {...bind("code")} />
        <TextField label={t("deviceName")} required {...bind("name")} />
      </Form>
    </Frame>
  );
}

export function AppPage(props: { session: Session; request: string }) {
  return (
    <Frame title={t("connectDevice")}>
      <Loaded of={useLoad(() => import("./app"), [])}>
        {({ AppApproval }) => <AppApproval {...props} {...{ t, switchUser }} />}
      </Loaded>
    </Frame>
  );
}
