// How to connect Nextcloud's apps: by their sign-in in the browser, or on a phone by a QR code.
import { useState } from "preact/hooks";
import { sendJson } from "../api/http";
import { Card, Copyable, Form, Notice, TextField } from "../kit";
import { t } from "./connect_texts";
import { QrCode } from "./qr_code";

interface Device {
  access_key: string;
  secret_key: string;
  user_id: string;
}

/** The iOS app needs this order, and decodes no escapes. The password is that of app_password() in gateway/nextcloud. */
const loginText = ({ access_key, secret_key, user_id }: Device, address: string) =>
  `nc://login/user:${user_id}&password:gabion-app-${access_key}-${secret_key}&server:${address}`;

function PhoneCode({ phone, address }: { phone: string; address: string }) {
  const [name, setName] = useState(`Nextcloud (${phone})`);
  const [device, setDevice] = useState<Device>();
  const create = async () => setDevice(await sendJson<Device>("POST", "devices", { body: { name } }));
  return device ? (
    <>
      <QrCode label={t("loginCode")} text={loginText(device, address)} />
      <Notice tone="warning">{t("loginCodeWarning")}</Notice>
    </>
  ) : (
    <Form submit={t("showCode")} onSubmit={create}>
      <p>{t("showCodeHint")}</p>
      <TextField required label={t("phoneName")} value={name} onChange={setName} />
    </Form>
  );
}

/** `phone` is the name of the system, if its app has a scanner. */
export function NextcloudApps({ url, phone }: { url: string; phone?: string }) {
  const address = `${url}/_nc`;
  return (
    <Card title={t("nextcloud")} subtitle={t(phone ? "nextcloudPhone" : "nextcloudComputer")}>
      <p>{t("nextcloudSteps")}</p>
      <Copyable text={address} />
      {phone && <PhoneCode key={phone} phone={phone} address={address} />}
    </Card>
  );
}
