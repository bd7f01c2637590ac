import { useState } from "preact/hooks";
import type { DiskStore } from "../files/disk_store";
import type { Item } from "../files/store";
import type * as Disk from "../generated/disk";
import {
  Button,
  Checkbox,
  common,
  Copyable,
  CopyButton,
  Dialog,
  FormDialog,
  Notice,
  parseBytes,
  Select,
  TextField,
} from "../kit";
import { t } from "./texts";

const DAYS = [1, 7, 30, 365];

/** Without characters that are easily confused. There are 32, so each is equally likely. */
const CODE_ALPHABET = "abcdefghijkmnpqrstuvwxyz23456789";

const randomCode = () => [...crypto.getRandomValues(new Uint8Array(6))].map((byte) => CODE_ALPHABET[byte % 32]).join("");

interface Created {
  url: string;
  code: string | undefined;
}

function Result({ url, code, onClose }: Created & { onClose: () => void }) {
  return (
    <>
      <div class="field">
        <strong>{t("link")}</strong>
        <Copyable text={url} />
      </div>
      {code && (
        <div class="field">
          <strong>{t("code")}</strong>
          <Copyable text={code} />
        </div>
      )}
      <Notice>{t("shownOnce")}</Notice>
      <div class="row buttons">
        <CopyButton kind="primary" text={code ? t("linkAndCode", { url, code }) : url}>
          {t(code ? "copyBoth" : "copyLink")}
        </CopyButton>
        <Button onClick={onClose}>{common("done")}</Button>
      </div>
    </>
  );
}

export function ShareDialog({ disk, item, onClose }: { disk: DiskStore; item: Item; onClose: () => void }) {
  const [access, setAccess] = useState<Disk.Access>("download");
  const [days, setDays] = useState("7");
  const [needCode, setNeedCode] = useState(true);
  const [typedCode, setCode] = useState(randomCode);
  const [downloads, setDownloads] = useState("");
  const [files, setFiles] = useState("1000");
  const [bytes, setBytes] = useState("10 GiB");
  const [created, setCreated] = useState<Created | undefined>(undefined);
  const title = t("shareTitle", { name: item.name || disk.title });
  const choices: Disk.Access[] = item.folder && disk.writable ? ["download", "view", "upload"] : ["download", "view"];

  const onSubmit = async () => {
    const code = needCode ? typedCode.trim() : undefined;
    const body = {
      node: item.id,
      access,
      code,
      expires: days ? new Date(Date.now() + Number(days) * 86_400_000).toISOString() : null,
      ...(access === "download" && downloads && { max_downloads: Number(downloads) }),
      ...(access === "upload" && { max_files: Number(files), max_bytes: parseBytes(bytes) }),
    };
    setCreated({ url: (await disk.call<Disk.NewLink>("POST", "links", { body })).url, code });
    return false;
  };

  if (created) {
    return (
      <Dialog {...{ title, onClose }}>
        <Result {...created} onClose={onClose} />
      </Dialog>
    );
  }
  return (
    <FormDialog {...{ title, onClose, onSubmit }} submit={t("createLink")}>
      <Select
        label={t("access")}
        hint={access === "upload" && t("uploadHint")}
        value={access}
        options={choices.map((one) => [one, t(one)])}
        onChange={setAccess}
      />
      <div class="columns narrow">
        <Select
          label={t("expiry")}
          value={days}
          options={[...DAYS.map((count) => [String(count), t("days", { count })] as const), ["", t("forever")]]}
          onChange={setDays}
        />
        {access === "download" && (
          <TextField
            type="number"
            min={1}
            label={t("maxDownloads")}
            placeholder={t("unlimited")}
            value={downloads}
            onChange={setDownloads}
          />
        )}
      </div>
      {access === "upload" && (
        <div class="columns narrow">
          <TextField type="number" min={1} required label={t("maxFiles")} value={files} onChange={setFiles} />
          <TextField required label={t("maxBytes")} value={bytes} onChange={setBytes} />
        </div>
      )}
      <Checkbox label={t("needCode")} value={needCode} onChange={setNeedCode} />
      {needCode && <TextField required label={t("code")} hint={t("codeHint")} value={typedCode} onChange={setCode} />}
    </FormDialog>
  );
}
