// The forms that add a backup, change it, and start work on its repository.
import { useState } from "preact/hooks";
import { commandLine } from "../cluster/action";
import { post } from "../cluster/api";
import type * as Admin from "../generated/admin";
import { type Bind, Checkbox, Command, FormDialog, Notice, Select, TextField } from "../kit";
import { common, confirm, href, navigate, toast, useDraft } from "../kit";
import { reportSuccess } from "./notes";
import { type Closable, PassphraseField, TimeField, optional, options, timeIn } from "./shared";
import { t } from "./texts";

const DAY_SECONDS = 86400;
const NO_PASSPHRASE = { passphrase: "", repeated: "" };
const DEFAULT_SETTINGS = { keep: "14d,8w,12m", lockDays: "0", readDays: "30" };
type Settings = typeof DEFAULT_SETTINGS;

function NewPassphrase({ bind }: { bind: Bind<typeof NO_PASSPHRASE> }) {
  return (
    <>
      <PassphraseField label={t("passphrase")} hint={t("passphraseHint")} {...bind("passphrase")} />
      {isSecureContext && <PassphraseField label={t("repeatPassphrase")} {...bind("repeated")} />}
    </>
  );
}

function newPassphraseIn({ passphrase, repeated }: typeof NO_PASSPHRASE): string {
  if (passphrase !== repeated) throw new Error(t("passphrasesDiffer"));
  return passphrase;
}

const RETENTIONS = [
  ["30d", "keepMonth"],
  [DEFAULT_SETTINGS.keep, "keepYear"],
  ["", "keepOther"],
] as const;

function RetentionField({ value, onChange }: { value: string; onChange: (keep: string) => void }) {
  const [isOther, setOther] = useState(!RETENTIONS.some(([keep]) => keep === value));
  const choose = (keep: string) => {
    setOther(!keep);
    if (keep) onChange(keep);
  };
  return (
    <>
      <Select
        label={t("keepFor")}
        options={RETENTIONS.map(([keep, text]) => [keep, t(text)])}
        value={isOther ? "" : value}
        onChange={choose}
      />
      {isOther && <TextField required label={t("keep")} hint={t("keepHint")} {...{ value, onChange }} />}
    </>
  );
}

function SettingsFields({ bind, lockable }: { bind: Bind<Settings>; lockable: boolean }) {
  return (
    <>
      <RetentionField {...bind("keep")} />
      {lockable && (
        <TextField required type="number" min={0} max={3650} label={t("lockDays")} hint={t("lockHint")} {...bind("lockDays")} />
      )}
      <TextField required type="number" min={0} max={365} label={t("readDays")} hint={t("readDaysHint")} {...bind("readDays")} />
    </>
  );
}

/** The settings as members of a request, and as options of the command. */
function settingsIn({ keep, lockDays, readDays }: Settings, lockable: boolean) {
  const lock = lockable ? Number(lockDays) : 0;
  return {
    body: { keep: keep.trim(), lockSeconds: lock * DAY_SECONDS, readDays: Number(readDays) },
    words: options({ keep: keep.trim(), lock: lockable && (lock ? `${lock}d` : "off"), "read-days": readDays }),
  };
}

/** With `attach`, it opens an existing repository read-only. */
export function AddDialog({ attach, remotes, onClose }: Closable & { attach: boolean; remotes: Admin.Remote[] }) {
  const [draft, bind] = useDraft({
    ...NO_PASSPHRASE,
    ...DEFAULT_SETTINGS,
    ...{ name: "", remote: "", directory: "", path: "", node: "", tenant: "", bucket: "", asOf: "" },
  });
  const isRemote = draft.remote !== "";
  const name = draft.name.trim();
  const target = isRemote ? `${draft.remote}/${draft.path.trim()}` : draft.directory.trim();
  const node = isRemote ? undefined : optional(draft.node);
  const scope = { tenant: optional(draft.tenant), bucket: optional(draft.bucket) };
  const asOf = isRemote ? timeIn(draft.asOf) : undefined;
  const settings = settingsIn(draft, isRemote);
  const add = async () => {
    const added = await post("backups", {
      name,
      node,
      ...(isRemote ? { remote: target } : { directory: target }),
      ...(attach
        ? { passphrase: draft.passphrase, readOnly: true, asOf }
        : { passphrase: newPassphraseIn(draft), ...scope, ...settings.body }),
    });
    await reportSuccess(t(attach ? "repositoryAttached" : "backupAdded"), added);
    navigate(href(["backups", added.name]));
  };
  const words = [
    ...options({ "passphrase-file": "FILE", node }),
    ...(attach ? options({ "as-of": asOf }) : [...options(scope), ...settings.words]),
  ];
  const targets = [
    ["", t("aDirectory")] as const,
    ...remotes.map((one) => [one.name, t("remoteNamed", { name: one.name })] as const),
  ];
  return (
    <FormDialog
      title={t(attach ? "attachRepository" : "addBackup")}
      submit={attach ? t("attach") : common("add")}
      disabled={!isSecureContext}
      onSubmit={add}
      onClose={onClose}
    >
      {attach && <p>{t("attachedHint")}</p>}
      <TextField required label={common("name")} {...bind("name")} />
      <Select label={t("repository")} hint={t("targetHint")} options={targets} {...bind("remote")} />
      {isRemote ? (
        <TextField required label={t("remotePath")} placeholder="bucket/prefix" {...bind("path")} />
      ) : (
        <>
          <TextField
            required
            label={t("directory")}
            hint={t("directoryHint")}
            placeholder="/mnt/backup/gabion"
            {...bind("directory")}
          />
          <TextField label={t("node")} hint={t("nodeHint")} {...bind("node")} />
        </>
      )}
      {attach ? (
        <>
          <PassphraseField label={t("passphrase")} {...bind("passphrase")} />
          {isRemote && <TimeField label={t("asOf")} hint={t("asOfHint")} {...bind("asOf")} />}
        </>
      ) : (
        <>
          <NewPassphrase bind={bind} />
          <TextField label={t("onlyTenant")} hint={t("onlyTenantHint")} {...bind("tenant")} />
          <TextField label={t("onlyBucket")} hint={t("onlyBucketHint")} {...bind("bucket")} />
          <SettingsFields bind={bind} lockable={isRemote} />
        </>
      )}
      <Command text={commandLine("backup", attach ? "attach" : "add", name || "NAME", target || "TARGET", ...words)} />
    </FormDialog>
  );
}

type Props = Closable & { backup: Admin.Backup };

export function SettingsDialog({ backup: { name, target, keep, lockSeconds, readDays }, onClose }: Props) {
  const [draft, bind] = useDraft({ keep, lockDays: String(Math.ceil(lockSeconds / DAY_SECONDS)), readDays: String(readDays) });
  const lockable = !target.startsWith("/");
  const { body, words } = settingsIn(draft, lockable);
  const save = async () => reportSuccess(common("saved"), await post("backups/{name}/settings", body, name));
  return (
    <FormDialog title={t("titleFor", { action: t("settings"), name })} submit={common("save")} onSubmit={save} onClose={onClose}>
      <SettingsFields bind={bind} lockable={lockable} />
      <Command text={commandLine("backup", "set", name, ...words)} />
    </FormDialog>
  );
}

export function PassphraseDialog({ backup: { name }, onClose }: Props) {
  const [draft, bind] = useDraft({ ...NO_PASSPHRASE, keepOthers: false });
  const { keepOthers } = draft;
  const save = async () => {
    await post("backups/{name}/passphrase", { passphrase: newPassphraseIn(draft), keepOthers }, name);
    toast(common("saved"));
  };
  return (
    <FormDialog
      title={t("titleFor", { action: t("changePassphrase"), name })}
      submit={common("save")}
      disabled={!isSecureContext}
      onSubmit={save}
      onClose={onClose}
    >
      <p>{t("changePassphraseHint")}</p>
      <NewPassphrase bind={bind} />
      <Checkbox label={t("keepOthers")} hint={t("keepOthersHint")} {...bind("keepOthers")} />
      <Command text={commandLine("backup", "passphrase", name, ...options({ "passphrase-file": "FILE", add: keepOthers }))} />
    </FormDialog>
  );
}

export function VerifyDialog({ backup: { name }, onStart, onClose }: Props & { onStart: (ticket: Admin.BackupTicket) => void }) {
  const [{ percent, acceptLoss }, bind] = useDraft({ percent: "0", acceptLoss: false });
  const action = () => post("backups/{name}/verify", { readPercent: Number(percent), acceptLoss }, name).then(onStart);
  const loss = {
    title: t("acceptLoss"),
    body: t("acceptLossWarning"),
    submit: t("acceptLoss"),
    danger: true,
    typed: name,
    action,
  };
  return (
    <FormDialog
      title={t("titleFor", { action: t("verify"), name })}
      submit={t("verify")}
      onSubmit={acceptLoss ? () => confirm(loss) : action}
      onClose={onClose}
    >
      <p>{t("verifyHint")}</p>
      <TextField required type="number" min={0} max={100} step="any" label={t("readPercent")} {...bind("percent")} />
      <Checkbox label={t("acceptLoss")} hint={t("acceptLossHint")} {...bind("acceptLoss")} />
      <Command
        text={commandLine("backup", "verify", name, ...options({ read: `${Number(percent)}%`, "accept-loss": acceptLoss }))}
      />
    </FormDialog>
  );
}

export function PurgeDialog({ backup: { name }, onClose }: Props) {
  const [draft, bind] = useDraft({ order: "" });
  const order = draft.order.trim();
  const purge = async () => {
    await post("backups/{name}/purge", { order }, name);
    toast(t("purgeRequested"));
  };
  return (
    <FormDialog
      danger
      title={t("titleFor", { action: t("purgeData"), name })}
      submit={t("purge")}
      onSubmit={purge}
      onClose={onClose}
    >
      <Notice tone="warning">{t("purgeHint")}</Notice>
      <TextField required label={t("order")} hint={t("orderHint")} {...bind("order")} />
      <Command text={commandLine("backup", "purge", order || "ORDER")} />
    </FormDialog>
  );
}
