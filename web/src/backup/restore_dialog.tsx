// The forms that start a restore: from a backup, or of a whole repository.
import type { ComponentChildren } from "preact";
import { ServerText, commandLine } from "../cluster/action";
import { post } from "../cluster/api";
import type * as Admin from "../generated/admin";
import { Checkbox, Command, Dialog, FormDialog, Notice, Select, TextField } from "../kit";
import { confirm, href, navigate, openDialog, useDraft } from "../kit";
import { ConnectionFields, NO_CONNECTION } from "./connection";
import { RestoreReport } from "./restore_report";
import { type Closable, PassphraseField, TimeField, choices, optional, options, timeIn, zonedTime } from "./shared";
import { t } from "./texts";

/** Resolves to the job, or to undefined if the operator declines the server's question. */
async function startRestore(request: Admin.BackupRestoreRequest, undelete: boolean): Promise<Admin.Restore | undefined> {
  const path = undelete ? "restores/undeletions" : "restores";
  let response = await post(path, request);
  if ("question" in response) {
    await confirm({
      title: t("confirmRestore"),
      body: <ServerText>{response.question}</ServerText>,
      submit: t("restore"),
      danger: true,
      action: async () => (response = await post(path, { ...request, confirmed: true })),
    });
  }
  return "question" in response ? undefined : response;
}

interface FormProps extends Closable {
  title: string;
  /** What to restore, as members of the request and as words of the command. */
  request: Admin.BackupRestoreRequest;
  words: string[];
  timeHint?: string;
  disabled?: boolean;
  children: ComponentChildren;
}

/** Adds the choices that every restore has. It stays open behind a dry run, so that the same restore can follow. */
function RestoreForm({ title, request, words, timeHint, disabled, children, onClose }: FormProps) {
  const [{ latest, time, undelete, dryRun }, bind] = useDraft({ latest: false, time: "", undelete: false, dryRun: false });
  const at = latest ? undefined : timeIn(time);
  const start = async () => {
    const job = await startRestore({ ...request, at, atAsGiven: at, dryRun }, undelete);
    if (!job) return false;
    if (!dryRun) return navigate(href(["restores", job.name]));
    await openDialog((close) => (
      <Dialog size="wide" title={`${t("dryRun")} ${job.name}`} onClose={close}>
        <RestoreReport name={job.name} />
      </Dialog>
    ));
    return false;
  };
  const shared = options({ at: latest ? "latest" : (at ?? "TIME"), undelete, "dry-run": dryRun });
  return (
    <FormDialog {...{ title, disabled, onClose }} submit={t(dryRun ? "startDryRun" : "restore")} onSubmit={start}>
      {children}
      <Checkbox label={t("latest")} {...bind("latest")} />
      {!latest && <TimeField required label={t("time")} hint={timeHint} {...bind("time")} />}
      <Checkbox label={t("undelete")} hint={t("undeleteHint")} {...bind("undelete")} />
      <Checkbox label={t("dryRun")} hint={t("dryRunHint")} {...bind("dryRun")} />
      <Command text={commandLine("backup", "restore", ...words, ...shared)} />
    </FormDialog>
  );
}

const SUBJECTS = ["aBucket", "aPrefix", "anObject", "aTenant"] as const;

export function RestoreDialog({ backups, point, onClose }: Closable & { backups: Admin.Backup[]; point?: Admin.RestorePoint }) {
  const [draft, bind] = useDraft({
    backup: backups[0]?.name ?? "",
    subject: "aBucket" as (typeof SUBJECTS)[number],
    tenant: point?.tenant ?? backups[0]?.tenant ?? "default",
    bucket: point?.bucket ?? "",
    path: "",
    place: "newBucket" as "newBucket" | "inPlace",
    to: "",
  });
  const { backup, subject, path } = draft;
  const isTenant = subject === "aTenant";
  const inPlace = !isTenant && draft.place === "inPlace";
  // Spaces count in a key. A name of spaces is sent as it is: without a bucket, the request would mean the whole tenant.
  const names = {
    tenant: draft.tenant.trim(),
    bucket: isTenant ? undefined : draft.bucket.trim() || draft.bucket,
    prefix: subject === "aPrefix" ? path : undefined,
    key: subject === "anObject" ? path : undefined,
    to: isTenant || inPlace ? undefined : draft.to.trim(),
  };
  const range = point?.bucket === names.bucket && point?.tenant === names.tenant ? point : undefined;
  const places = (["newBucket", "inPlace"] as const).map((place) => [place, t(place)] as const);
  return (
    <RestoreForm
      title={t("restoreFromBackup")}
      request={{ backup, inPlace, ...names }}
      words={[backup, ...options({ ...names, "in-place": inPlace })]}
      timeHint={range && t("pointRange", { from: zonedTime(range.from), until: zonedTime(range.until) })}
      onClose={onClose}
    >
      <Select label={t("backup")} options={choices(backups)} {...bind("backup")} />
      <Select
        label={t("subject")}
        hint={isTenant && t("aTenantHint")}
        options={SUBJECTS.map((one) => [one, t(one)])}
        {...bind("subject")}
      />
      <TextField required label={t("tenant")} {...bind("tenant")} />
      {!isTenant && (
        <>
          <TextField required label={t("bucket")} {...bind("bucket")} />
          {subject !== "aBucket" && <TextField required label={t(subject === "aPrefix" ? "prefix" : "key")} {...bind("path")} />}
          <Select label={t("destination")} options={places} {...bind("place")} />
          {inPlace ? (
            <Notice tone="warning">{t("inPlaceHint")}</Notice>
          ) : (
            <TextField required label={t("newBucketName")} hint={t("newBucketHint")} {...bind("to")} />
          )}
        </>
      )}
    </RestoreForm>
  );
}

export function ClusterRestoreDialog({ onClose }: Closable) {
  const [draft, bind] = useDraft({
    ...NO_CONNECTION,
    kind: "aDirectory" as "aDirectory" | "anS3Server",
    ...{ directory: "", path: "", passphrase: "", asOf: "" },
  });
  const isS3 = draft.kind === "anS3Server";
  const [bucket, ...prefix] = draft.path.trim().split("/").filter(Boolean);
  const directory = draft.directory.trim();
  const s3 = {
    endpoint: draft.url.trim().replace(/\/+$/, ""),
    repositoryBucket: bucket,
    repositoryPrefix: optional(prefix.join("/")),
    accessKey: optional(draft.accessKey),
    secretKey: optional(draft.secretKey),
    sessionToken: optional(draft.sessionToken),
    region: optional(draft.region),
    caCertificates: optional(draft.caText),
    asOf: timeIn(draft.asOf),
  };
  const from = isS3 ? [s3.endpoint, bucket, ...prefix].join("/") : directory;
  const kinds = (["aDirectory", "anS3Server"] as const).map((kind) => [kind, t(kind)] as const);
  return (
    <RestoreForm
      title={t("restoreCluster")}
      request={{ passphrase: draft.passphrase, ...(isS3 ? s3 : { directory }) }}
      words={options({ cluster: true, from: from || "DIRECTORY", "passphrase-file": "FILE", "as-of": isS3 && s3.asOf })}
      disabled={!isSecureContext}
      onClose={onClose}
    >
      <p>{t("restoreClusterHint")}</p>
      <Select label={t("repository")} options={kinds} {...bind("kind")} />
      {isS3 ? (
        <>
          <ConnectionFields bind={bind} />
          <TextField required label={t("remotePath")} placeholder="bucket/prefix" {...bind("path")} />
          <TimeField label={t("asOf")} hint={t("asOfHint")} {...bind("asOf")} />
        </>
      ) : (
        <TextField required label={t("directory")} hint={t("readableDirectoryHint")} {...bind("directory")} />
      )}
      <PassphraseField label={t("passphrase")} {...bind("passphrase")} />
    </RestoreForm>
  );
}
