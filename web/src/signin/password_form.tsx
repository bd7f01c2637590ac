import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { revokeAllDevices } from "../account/devices";
import { changePassword, organization, server, session } from "../api/session";
import { Checkbox, Form, messageOf, TextField, toastError } from "../kit";
import { passwordRule } from "./password";
import { t } from "./texts";

export function PasswordForm({ onDone, buttons }: { onDone?: () => void; buttons: ComponentChildren }) {
  const [old, setOld] = useState("");
  const [wanted, setWanted] = useState("");
  const [again, setAgain] = useState("");
  const [endDevices, setEndDevices] = useState(false);
  const submit = async () => {
    if (wanted !== again) throw new Error(t("passwordsDiffer"));
    await changePassword(old, wanted);
    // The old password is gone, so the form cannot be submitted again.
    if (endDevices) await revokeAllDevices().catch((error) => toastError(t("devicesRemain", { reason: messageOf(error) })));
    onDone?.();
  };
  const secret = { type: "password", required: true } as const;
  return (
    <Form submit={t("changePassword")} onSubmit={submit} buttons={buttons}>
      {/* Tells a password manager whose password it is. */}
      <input hidden readOnly autocomplete="username" value={session.value?.user} />
      <TextField {...secret} label={t("oldPassword")} autocomplete="current-password" autofocus value={old} onChange={setOld} />
      <TextField
        {...secret}
        label={t("newPassword")}
        hint={passwordRule(organization.value)}
        autocomplete="new-password"
        value={wanted}
        onChange={setWanted}
      />
      <TextField {...secret} label={t("repeatPassword")} autocomplete="new-password" value={again} onChange={setAgain} />
      {server.value?.disks && (
        <Checkbox label={t("endDevices")} hint={t("endDevicesHint")} value={endDevices} onChange={setEndDevices} />
      )}
    </Form>
  );
}
