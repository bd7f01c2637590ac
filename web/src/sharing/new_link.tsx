import { useState } from "preact/hooks";
import { movedTo, s3Address } from "../api/addresses";
import { disk as callDisk } from "../api/disk";
import { ApiError } from "../api/http";
import { isLoopback } from "../api/loopback";
import { server } from "../api/session";
import type { DiskStore } from "../files/disk_store";
import { explained, hasCode } from "../files/errors";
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
  Loaded,
  Notice,
  parseLimit,
  Select,
  TextField,
  useLoad,
} from "../kit";
import { type Rules, WithRules } from "./rules";
import { t } from "./texts";

export const DAY_MS = 86_400_000;
export const DAYS = [1, 7, 30, 365];

/** Without characters that are easily confused. There are 32, so each is equally likely. */
const CODE_ALPHABET = "abcdefghijkmnpqrstuvwxyz23456789";

const randomCode = () => [...crypto.getRandomValues(new Uint8Array(6))].map((byte) => CODE_ALPHABET[byte % 32]).join("");

interface Created {
  url: string;
  code: string | undefined;
  byAddress: boolean | undefined;
}

/** Only the S3 port can be tried: the page's policy forbids connections to a host that serves only links. */
async function isUnreachable(url: string, signal: AbortSignal): Promise<boolean> {
  const { origin } = new URL(url);
  if (server.value?.s3_guess || origin !== server.value?.s3_url) return false;
  return fetch(`${origin}/_s/`, { method: "HEAD", mode: "no-cors", signal }).then(
    () => false,
    () => true,
  );
}

type ResultProps = Created & { onClose: () => void };

function Link({ url, code, byAddress, onClose }: ResultProps) {
  const unreachable = useLoad((signal) => isUnreachable(url, signal), [url]).data;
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
      {code && <Notice>{t("shownOnce")}</Notice>}
      {unreachable && <Notice tone="warning">{t("unreachable", { host: new URL(url).host })}</Notice>}
      {isLoopback(new URL(url).hostname) && <Notice>{t("onlyHere")}</Notice>}
      {byAddress && <Notice tone="warning">{t("byAddressHint")}</Notice>}
      <div class="row buttons">
        <CopyButton kind="primary" text={code ? t("linkAndCode", { url, code }) : url}>
          {t(code ? "copyBoth" : "copyLink")}
        </CopyButton>
        <Button onClick={onClose}>{common("done")}</Button>
      </div>
    </>
  );
}

/** The S3 port is preferred, because the page's own port may be private. */
export function Result(props: ResultProps) {
  const address = useLoad(s3Address, []);
  return <Loaded of={address}>{(origin) => <Link {...props} url={movedTo(origin ?? location.origin, props.url)} />}</Loaded>;
}

function refusal(error: unknown): unknown {
  if (!(error instanceof ApiError)) return error;
  const { status, code, message } = error;
  if (code === "LinkNotAllowed" || code === "LinkWouldNotWork") return new ApiError(status, code, t(code));
  // Only the server's message says which policy or block it is.
  return code === "AccessDenied" ? new ApiError(status, code, t("refused", { reason: message })) : explained(error);
}

/** In days; empty for no limit. */
function lifetimes({ max_days: max }: Rules): string[] {
  return max ? [...DAYS.filter((days) => days < max), max].map(String) : [...DAYS.map(String), ""];
}

interface Props {
  disk: DiskStore;
  item: Item;
  onClose: () => void;
}

function LinkForm({ disk, item, onClose, title, rules, reload }: Props & { title: string; rules: Rules; reload: () => void }) {
  const [chosenAccess, setAccess] = useState<Disk.Access>("download");
  const [chosenDays, setDays] = useState("7");
  const [wantCode, setWantCode] = useState(true);
  const [typedCode, setCode] = useState(randomCode);
  const [downloads, setDownloads] = useState("");
  const [files, setFiles] = useState("1000");
  const [bytes, setBytes] = useState("10 GiB");
  const [askName, setAskName] = useState(false);
  const [created, setCreated] = useState<Created | undefined>(undefined);
  const takesUploads = item.folder && disk.writable && rules.uploads;
  const choices: Disk.Access[] = takesUploads ? ["download", "view", "upload"] : ["download", "view"];
  // The rules can change while the dialog is open.
  const access = choices.includes(chosenAccess) ? chosenAccess : "download";
  const days = lifetimes(rules).includes(chosenDays) ? chosenDays : String(rules.max_days ?? "");
  const needCode = wantCode || rules.code_required;

  const onSubmit = async () => {
    const code = needCode ? typedCode.trim() : undefined;
    const body = {
      node: item.id,
      access,
      code,
      expires: days ? new Date(Date.now() + Number(days) * DAY_MS).toISOString() : null,
      ...(access === "download" && downloads && { max_downloads: Number(downloads) }),
      ...(access === "upload" && { max_files: Number(files), max_bytes: parseLimit(bytes), ask_name: askName || undefined }),
    };
    const link = await callDisk<Disk.NewLink>("POST", `${disk.name}/links`, { body }).catch((error: unknown) => {
      if (hasCode(error, "LinkNotAllowed")) reload();
      throw refusal(error);
    });
    setCreated({ url: link.url, code, byAddress: link.depends_on_address });
    return false;
  };

  if (created) {
    return (
      <Dialog {...{ title, onClose }}>
        <Result {...created} onClose={onClose} />
      </Dialog>
    );
  }
  if (!rules.may_create) {
    return (
      <Dialog {...{ title, onClose }}>
        <Notice
          title={t(
            rules.creators === "nobody" ? "noLinksAllowed" : rules.creators === "managers" ? "onlyManagers" : "onlyEditors",
          )}
        >
          {t("askManager")}
        </Notice>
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
          hint={!!rules.max_days && t("maxDaysHint", { count: rules.max_days })}
          value={days}
          options={lifetimes(rules).map((one) => [one, one ? t("days", { count: Number(one) }) : t("forever")])}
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
      {access === "upload" && <Checkbox label={t("askName")} hint={t("askNameHint")} value={askName} onChange={setAskName} />}
      <Checkbox
        label={t("needCode")}
        hint={rules.code_required && t("codeRequiredHint")}
        disabled={rules.code_required}
        value={needCode}
        onChange={setWantCode}
      />
      {needCode && <TextField required label={t("code")} hint={t("codeHint")} value={typedCode} onChange={setCode} />}
    </FormDialog>
  );
}

export function NewLink({ disk, item, onClose }: Props) {
  const props = { disk, onClose, title: t("linkTo", { name: item.name || disk.title }) };
  return <WithRules {...props}>{(rules, reload) => <LinkForm {...props} {...{ item, rules, reload }} />}</WithRules>;
}
