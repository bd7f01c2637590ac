// The forms that start a restore: from a backup, or of a whole repository.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { ServerText, commandLine } from "../cluster/action";
import { get, post } from "../cluster/api";
import type * as Admin from "../generated/admin";
import { Checkbox, Command, Dialog, FormDialog, Loaded, Notice, Select, TextField } from "../kit";
import { confirm, href, navigate, openDialog, useDraft, useLoad } from "../kit";
import { BackupBrowser } from "./backup_browser";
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

function useRestoreTime(startsAtLatest: boolean) {
  const [{ latest, time }, bind] = useDraft({ latest: startsAtLatest, time: "" });
  return { latest, at: latest ? undefined : timeIn(time), bind };
}
type RestoreTime = ReturnType<typeof useRestoreTime>;

const TimeChoice = ({ when: { latest, bind }, hint }: { when: RestoreTime; hint?: string }) => (
  <>
    <Checkbox label={t("latest")} {...bind("latest")} />
    {!latest && <TimeField required label={t("time")} hint={hint} {...bind("time")} />}
  </>
);

interface FormProps extends Closable {
  title: string;
  /** What to restore, as members of the request and as words of the command. */
  request: Admin.BackupRestoreRequest;
  words: string[];
  when: RestoreTime;
  /** The time of the listing that is shown as the latest state. */
  listedAt?: string;
  size?: "wide";
  disabled?: boolean;
  children: ComponentChildren;
}

/** Adds the choices that every restore has. It stays open behind a dry run, so that the same restore can follow. */
function RestoreForm({ title, request, words, when: { latest, at }, listedAt, size, disabled, children, onClose }: FormProps) {
  const [{ undelete, dryRun }, bind] = useDraft({ undelete: false, dryRun: false });
  const start = async () => {
    // "latest" keeps its meaning for sync clients, which send their later changes to a disk that is created again.
    const time = listedAt ? { at: listedAt, atAsGiven: "latest" } : { at, atAsGiven: at };
    const job = await startRestore({ ...request, ...time, dryRun }, undelete);
    if (!job) return false;
    if (!dryRun) return navigate(href(["restores", job.name]));
    await openDialog((close) => (
      <Dialog size="wide" title={`${t("dryRun")} ${job.name}`} onClose={close}>
        <RestoreReport name={job.name} />
      </Dialog>
    ));
    return false;
  };
  const isWholeInPlace = request.inPlace && !request.key && !request.prefix;
  const latestWord = listedAt && !isWholeInPlace ? listedAt : "latest";
  const shared = options({ at: latest ? latestWord : (at ?? "TIME"), undelete, "dry-run": dryRun });
  return (
    <FormDialog {...{ title, size, disabled, onClose }} submit={t(dryRun ? "startDryRun" : "restore")} onSubmit={start}>
      {children}
      <Checkbox label={t("undelete")} hint={t("undeleteHint")} {...bind("undelete")} />
      <Checkbox label={t("dryRun")} hint={t("dryRunHint")} {...bind("dryRun")} />
      <Command text={commandLine("backup", "restore", ...words, ...shared)} />
    </FormDialog>
  );
}

/** The disks and users that a tenant has today. One that no longer exists has none. */
async function loadTenant(tenant: string) {
  const [disks, users] = await Promise.all([
    get("tenants/{tenant}/disks", tenant).catch(() => undefined),
    get("tenants/{tenant}/users", tenant).catch(() => undefined),
  ]);
  return { disks: disks?.items ?? [], users: users?.items.filter(({ state }) => state === "enabled") ?? [] };
}

const titled = (name: string, title?: string) => [name, title && title !== name ? `${title} (${name})` : name] as const;

const unique = (names: string[]) => [...new Set(names)];

/** The choice if it is offered, or else the first that is. */
const chosenOf = (offered: string[], choice: string) => (offered.includes(choice) ? choice : (offered[0] ?? choice));

const SUBJECTS = ["aBucket", "aTenant"] as const;
const PLACES = ["newBucket", "inPlace"] as const;

export function RestoreDialog({ backups, point, onClose }: Closable & { backups: Admin.Backup[]; point?: Admin.RestorePoint }) {
  const [draft, bind] = useDraft(() => ({
    backup: backups[0]?.name ?? "",
    subject: "aBucket" as (typeof SUBJECTS)[number],
    tenant: point?.tenant ?? backups[0]?.tenant ?? "default",
    bucket: point?.bucket ?? "",
    path: "",
    to: `restored-${new Date().toISOString().slice(0, 19).replace(/[-:]/g, "").replace("T", "-")}`,
    reader: "",
    // Until it is chosen, it follows the other fields.
    place: undefined as (typeof PLACES)[number] | undefined,
  }));
  const { backup, path } = draft;
  const when = useRestoreTime(true);
  const points = useLoad(() => get("backups/{name}/points", backup), [backup]);
  const saved = points.data?.items ?? [];
  const tenants = unique(saved.map((one) => one.tenant));
  const isTenant = draft.subject === "aTenant"; // it may have no bucket, and so is typed
  const tenant = isTenant ? draft.tenant.trim() : chosenOf(tenants, draft.tenant);
  const buckets = unique(saved.filter((one) => one.tenant === tenant).map((one) => one.bucket));
  const bucket = chosenOf(buckets, draft.bucket);
  const ranges = saved.filter((one) => one.tenant === tenant && one.bucket === bucket);
  // The backup goes on while the form is open, and may save the very damage that is to be undone.
  const ends = ranges.map(({ until }) => until).sort(); // several buckets may have had the name
  const listedAt = when.latest && !isTenant ? ends.at(-1) : undefined;
  const today = useLoad(async () => (isTenant ? undefined : loadTenant(tenant)), [tenant, isTenant]).data;
  const { disks = [], users = [] } = today ?? {};
  const diskNamed = (name: string) => disks.find((one) => one.name === name);

  const isFile = path !== "" && !path.endsWith("/");
  const isGone = !!ranges.at(-1)?.deleted;
  // A folder that is restored in place loses what was added since, so that is never the default.
  const place = draft.place ?? ((isGone ? path === "" : isFile) ? "inPlace" : "newBucket");
  const inPlace = !isTenant && place === "inPlace";
  const [savedDisk, setSavedDisk] = useState<string>();
  const hasReader = !isTenant && !inPlace && (!!diskNamed(bucket) || savedDisk === `${tenant} ${bucket}`);
  // Nobody is preselected: today's user of a home disk may only be a namesake of the one whose files were saved.
  const reader = users.some((user) => user.name === draft.reader) ? draft.reader : "";
  const names = {
    tenant,
    bucket: isTenant ? undefined : bucket,
    prefix: isTenant || isFile || !path ? undefined : path,
    key: !isTenant && isFile ? path : undefined,
    to: isTenant || inPlace ? undefined : draft.to.trim(),
    reader: hasReader ? optional(reader) : undefined,
  };
  const choose = (field: "backup" | "tenant" | "bucket") => (value: string) => {
    bind(field).onChange(value);
    bind("path").onChange("");
    bind("reader").onChange("");
  };
  const range = ranges[0] && t("pointRange", { from: zonedTime(ranges[0].from), until: zonedTime(ranges.at(-1)!.until) });
  return (
    <RestoreForm
      title={t("restoreFromBackup")}
      size="wide"
      request={{ backup, inPlace, ...names }}
      words={[backup, ...options({ ...names, "in-place": inPlace })]}
      // Without a bucket, the request would mean the whole tenant.
      disabled={!isTenant && (!today || ranges.length === 0)}
      {...{ when, listedAt, onClose }}
    >
      <div class="columns narrow">
        <Select label={t("backup")} options={choices(backups)} value={backup} onChange={choose("backup")} />
        <Select
          label={t("subject")}
          hint={isTenant && t("aTenantHint")}
          options={SUBJECTS.map((one) => [one, t(one)])}
          {...bind("subject")}
        />
      </div>
      {isTenant ? (
        <>
          <TextField required label={t("tenant")} {...bind("tenant")} />
          <TimeChoice when={when} />
        </>
      ) : (
        <Loaded of={points}>
          {() =>
            saved.length === 0 ? (
              <Notice>{t("noPoints")}</Notice>
            ) : (
              <>
                <div class="columns narrow">
                  <Select
                    label={t("tenant")}
                    options={tenants.map((name) => titled(name))}
                    value={tenant}
                    onChange={choose("tenant")}
                  />
                  <Select
                    label={t("bucketOrDisk")}
                    options={buckets.map((name) => titled(name, diskNamed(name)?.title))}
                    value={bucket}
                    onChange={choose("bucket")}
                  />
                </div>
                <TimeChoice when={when} hint={range} />
                {(when.latest || when.at) && (
                  <BackupBrowser
                    source={{ backup, tenant, bucket, at: listedAt ?? when.at }}
                    onDisk={() => setSavedDisk(`${tenant} ${bucket}`)}
                    {...bind("path")}
                  />
                )}
                <div class="columns narrow">
                  <TextField label={t("chosenPath")} placeholder={t("everything")} {...bind("path")} />
                  <Select
                    label={t("destination")}
                    options={PLACES.map((one) => [one, t(one)])}
                    value={place}
                    onChange={bind("place").onChange}
                  />
                </div>
                {inPlace ? (
                  <Notice tone="warning">{t(isFile ? "fileInPlaceHint" : "inPlaceHint")}</Notice>
                ) : (
                  <div class="columns narrow">
                    <TextField required label={t("newBucketName")} hint={!names.reader && t("newBucketHint")} {...bind("to")} />
                    {hasReader && (
                      <Select
                        label={t("reader")}
                        hint={names.reader && t("readerHint")}
                        options={[["", t("onlyRoot")], ...users.map(({ name, displayName }) => titled(name, displayName))]}
                        value={reader}
                        onChange={bind("reader").onChange}
                      />
                    )}
                  </div>
                )}
              </>
            )
          }
        </Loaded>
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
  const when = useRestoreTime(false);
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
      {...{ when, onClose }}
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
      <TimeChoice when={when} />
    </RestoreForm>
  );
}
