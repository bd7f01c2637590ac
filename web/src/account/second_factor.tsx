import { Plus } from "lucide";
import { useState } from "preact/hooks";
import { ApiError, encodeQuery } from "../api/http";
import { iam, iamList } from "../api/iam";
import type { Session } from "../api/session";
import { xmlText } from "../api/xml";
import { Button, Card, common, confirm, Copyable, formatDateTime, FormDialog, openDialog, Table } from "../kit";
import { TextField, toast, useLoad } from "../kit";
import { isDenied, Permitted } from "./permitted";
import { QrCode } from "./qr_code";
import { createRecoveryCodes, RecoveryCodes } from "./recovery_codes";
import { t } from "./texts";

interface EnrolmentProps {
  session: Session;
  seed: string;
  enable: (first: string, next: string) => Promise<void>;
  onClose: () => void;
}

function Enrolment({ session, seed, enable, onClose }: EnrolmentProps) {
  const [first, setFirst] = useState("");
  const [next, setNext] = useState("");
  const account = encodeURIComponent(`${session.user} (${session.tenant}, ${location.hostname.replaceAll(":", "-")})`);
  const digits = (text: string) => text.normalize("NFKC").replace(/\s/g, "");
  const submit = () =>
    enable(digits(first), digits(next)).catch((error: unknown) => {
      throw error instanceof ApiError && error.code === "InvalidAuthenticationCode" ? new Error(t("wrongCodes")) : error;
    });
  return (
    <FormDialog title={t("addAuthenticator")} submit={t("turnOn")} onSubmit={submit} onClose={onClose}>
      <p>{t("scan")}</p>
      <QrCode label={t("qrCode")} text={`otpauth://totp/Gabion:${account}?${encodeQuery({ secret: seed, issuer: "Gabion" })}`} />
      <Copyable text={seed} />
      <p>{t("twoCodes")}</p>
      <div class="columns narrow">
        <TextField label={t("firstCode")} inputMode="numeric" required value={first} onChange={setFirst} />
        <TextField label={t("nextCode")} inputMode="numeric" required value={next} onChange={setNext} />
      </div>
    </FormDialog>
  );
}

async function enrol(session: Session, isFirst: boolean): Promise<void> {
  // selfServicePolicy() grants the devices below this path. The name must be unique in the tenant.
  const name = `app-${crypto.getRandomValues(new Uint32Array(1))[0]!.toString(36)}`;
  const device = await iam("CreateVirtualMFADevice", { Path: `/${session.user}/`, VirtualMFADeviceName: name });
  const SerialNumber = xmlText(device, "VirtualMFADevice/SerialNumber");
  const seed = atob(xmlText(device, "VirtualMFADevice/Base32StringSeed")).replaceAll("=", "");
  let enabled = false;
  const enable = async (AuthenticationCode1: string, AuthenticationCode2: string) => {
    await iam("EnableMFADevice", { UserName: session.user, SerialNumber, AuthenticationCode1, AuthenticationCode2 });
    enabled = true;
    toast(t("authenticatorAdded"));
  };
  await openDialog((close) => <Enrolment {...{ session, seed, enable }} onClose={close} />);
  if (!enabled) await iam("DeleteVirtualMFADevice", { SerialNumber });
  else if (isFirst) await createRecoveryCodes();
}

async function remove({ user }: Session, SerialNumber: string): Promise<void> {
  await iam("DeactivateMFADevice", { UserName: user, SerialNumber });
  // A device that an administrator created is outside of the user's path, and stays unassigned.
  await iam("DeleteVirtualMFADevice", { SerialNumber }).catch((error: unknown) => {
    if (!isDenied(error)) throw error;
  });
}

export function SecondFactor({ session }: { session: Session }) {
  const devices = useLoad(async (signal) => {
    const members = await iamList("ListMFADevices", "MFADevices", { UserName: session.user }, signal);
    return members.map((member) => ({ serial: xmlText(member, "SerialNumber"), added: xmlText(member, "EnableDate") }));
  }, []);
  const askToRemove = (serial: string) =>
    void confirm({
      title: t("removeAuthenticator"),
      body: t("removeAuthenticatorHint"),
      submit: common("remove"),
      danger: true,
      action: () => remove(session, serial).finally(devices.reload),
    });
  const add = devices.data && (
    <Button icon={Plus} onClick={() => enrol(session, !devices.data?.length).finally(devices.reload)}>
      {t("addAuthenticator")}
    </Button>
  );
  return (
    <Card title={t("secondFactor")} subtitle={t("secondFactorHint")} actions={add}>
      <Permitted of={devices}>
        {(rows) => (
          <Table
            label={t("secondFactor")}
            rows={rows}
            rowKey={({ serial }) => serial}
            empty={<p>{t("noSecondFactor")}</p>}
            columns={[
              { title: t("authenticator"), cell: ({ serial }) => serial.split("/").at(-1) },
              { title: t("added"), cell: ({ added }) => formatDateTime(added), optional: true },
              {
                title: common("actions"),
                kind: "actions",
                cell: ({ serial }) => (
                  <Button small onClick={() => askToRemove(serial)}>
                    {common("remove")}
                  </Button>
                ),
              },
            ]}
          />
        )}
      </Permitted>
      {!!devices.data?.length && <RecoveryCodes />}
    </Card>
  );
}
