// The page that one of Nextcloud's apps opens. Such an app shows no code, so the page says who is asking.
// It is loaded on demand, and imports nothing from this folder: that would split the first load into more files.
import { useState } from "preact/hooks";
import { sendJson } from "../api/http";
import type { Session } from "../api/session";
import { hasCode } from "../files/errors";
import { defineTexts } from "../i18n";
import { Button, Facts, Form, Loaded, Name, Notice, TextField, useLoad } from "../kit";
import type { t as shared } from "./texts";

const own = defineTexts({
  appName: ["The app calls itself", "应用自称"],
  appAddress: ["Its network address", "其网络地址"],
  appWarning: [
    "Continue only if you have just started this in your own app. If somebody sent you this link, close the page: that person would get your files.",
    "仅当你刚刚在自己的应用中发起登录时才继续。如果此链接是他人发来的，请关闭页面，否则对方将能访问你的文件。",
  ],
  otherAddress: ["This browser has another address: {address}", "此浏览器的地址不同：{address}"],
  appExpired: ["This link has expired or is incomplete. Start again in the app.", "此链接已过期或不完整，请在应用中重新登录。"],
  backToApp: [
    "Close this page and return to the app within five minutes. It finishes signing in by itself.",
    "请关闭此页面，并在五分钟内返回应用，应用会自动完成登录。",
  ],
});

interface Asking {
  app: string;
  address: string;
  browser_address: string;
}

/** Null if the link has expired or was changed. */
const describe = (request: string) =>
  sendJson<Asking>("GET", "devices/app", { query: { request } }).catch((error: unknown) => {
    if (hasCode(error, "InvalidArgument")) return null;
    throw error;
  });

interface Props {
  session: Session;
  request: string;
  t: typeof shared;
  switchUser: () => Promise<void>;
}

function Question({ session: { user }, request, t, switchUser, asking }: Props & { asking: Asking }) {
  const [isApproved, setIsApproved] = useState(false);
  const [name, setName] = useState(asking.app);
  const submit = async () => {
    await sendJson("POST", "devices/app", { body: { request, name } });
    setIsApproved(true);
  };
  if (isApproved)
    return (
      <Notice tone="good" title={t("approved")}>
        {own("backToApp")}
      </Notice>
    );
  return (
    <>
      <p>{t("deviceGets", { user })}</p>
      <Facts
        facts={[
          [own("appName"), <Name>{asking.app}</Name>],
          [own("appAddress"), asking.address],
        ]}
      />
      {asking.address === asking.browser_address ? (
        <Notice tone="warning">{own("appWarning")}</Notice>
      ) : (
        <Notice tone="bad" title={own("otherAddress", { address: asking.browser_address })}>
          {own("appWarning")}
        </Notice>
      )}
      <Form submit={t("approve")} onSubmit={submit} buttons={<Button onClick={switchUser}>{t("otherUser")}</Button>}>
        <TextField label={t("deviceName")} required value={name} onChange={setName} />
      </Form>
    </>
  );
}

export function AppApproval(props: Props) {
  const { session, request, t, switchUser } = props;
  const asking = useLoad(async () => (session.root ? null : describe(request)), []);
  if (session.root) {
    return (
      <>
        <p>{t("rootHasNoDevices")}</p>
        <Button onClick={switchUser}>{t("otherUser")}</Button>
      </>
    );
  }
  return (
    <Loaded of={asking}>
      {(found) => (found ? <Question {...props} asking={found} /> : <Notice tone="bad">{own("appExpired")}</Notice>)}
    </Loaded>
  );
}
