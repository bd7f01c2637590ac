import { useState } from "preact/hooks";
import { sendJson } from "../api/http";
import type { Server } from "../api/session";
import { common, Copyable, Facts, FormDialog, TextField } from "../kit";
import { showOnce } from "./shown_once";
import { t } from "./texts";

export function NewDevice({ server, onClose }: { server: Server; onClose: () => void }) {
  const [name, setName] = useState("");
  const submit = async () => {
    if (!server.webdav) throw new Error(t("davOff"));
    const key = await sendJson<{ access_key: string; secret_key: string }>("POST", "devices", { body: { name } });
    const facts = [
      [t("davAddress"), `${server.s3_url}/_dav/`],
      [t("davUser"), key.access_key],
      [t("password"), key.secret_key],
    ] as const;
    void showOnce(
      t("davTitle"),
      t("davShownOnce"),
      <Facts facts={facts.map(([label, text]) => [label, <Copyable text={text} />])} />,
    );
  };
  return (
    <FormDialog title={t("createDevice")} submit={common("create")} onSubmit={submit} onClose={onClose}>
      <p>{t("createDeviceHint")}</p>
      <TextField label={common("name")} required value={name} onChange={setName} />
    </FormDialog>
  );
}
