import { Import, Plus } from "lucide";
import { commandLine, confirmAction } from "../cluster/action";
import { get, post } from "../cluster/api";
import type * as Admin from "../generated/admin";
import {
  Badge,
  Button,
  Card,
  Checkbox,
  Command,
  Empty,
  Facts,
  FormDialog,
  Loaded,
  Name,
  Notice,
  Page,
  Select,
  TextField,
} from "../kit";
import { formatDateTime, formatNumber, useDraft, useLoad } from "../kit";
import { type Closable, Findings, Messages, PROGRESS_MS, Waiting, amount, choices, edit, options } from "./shared";
import { t } from "./texts";

const FOLLOW_SECONDS = 30;

function StartDialog({ remotes, onClose }: Closable & { remotes: Admin.Remote[] }) {
  const [draft, bind] = useDraft({ remote: remotes[0]?.name ?? "", tenant: "default", buckets: "", follow: false });
  const { remote, follow } = draft;
  const tenant = draft.tenant.trim();
  const buckets = draft.buckets.split(/[\s,，]+/).filter(Boolean);
  const start = () => post("imports", { remote, tenant, buckets, followSeconds: follow ? FOLLOW_SECONDS : 0 });
  const words = [...options({ tenant, follow }), ...buckets.flatMap((bucket) => options({ bucket }))];
  return (
    <FormDialog title={t("startImport")} submit={t("start")} onSubmit={start} onClose={onClose}>
      <Select label={t("remote")} options={choices(remotes)} {...bind("remote")} />
      <TextField required label={t("intoTenant")} {...bind("tenant")} />
      <TextField label={t("buckets")} hint={t("importBucketsHint")} {...bind("buckets")} />
      <Checkbox label={t("follow")} hint={t("followHint", { seconds: FOLLOW_SECONDS })} {...bind("follow")} />
      <Command text={commandLine("import", "start", remote, ...words)} />
    </FormDialog>
  );
}

function PassDialog({ remote, verb, onClose }: Closable & { remote: string; verb: "verify" | "finish" }) {
  const [{ read, skipAttributes }, bind] = useDraft({ read: false, skipAttributes: false });
  const finish = verb === "finish";
  const start = () =>
    finish
      ? post("imports/{remote}/finish", { skipAttributes }, remote)
      : post("imports/{remote}/verify", { read, skipAttributes }, remote);
  return (
    <FormDialog
      title={t("titleFor", { action: t(verb), name: remote })}
      submit={t(verb)}
      danger={finish}
      onSubmit={start}
      onClose={onClose}
    >
      {finish ? <Notice tone="warning">{t("finishHint")}</Notice> : <p>{t("verifyImportHint")}</p>}
      {!finish && <Checkbox label={t("compareContents")} {...bind("read")} />}
      <Checkbox label={t("skipAttributes")} hint={t("skipAttributesHint")} {...bind("skipAttributes")} />
      <Command text={commandLine("import", verb, remote, ...options({ read, "skip-attributes": skipAttributes }))} />
    </FormDialog>
  );
}

function State({ of: { state, error, lastCopy, verification, noteCount } }: { of: Admin.Import }) {
  const hasFindings = !!lastCopy?.findingCount || !!verification?.findingCount;
  const tone = state === "finished" && !hasFindings && noteCount === 0 ? "good" : "info";
  return (
    <div class="row">
      {error ? <Badge tone="warning">{t("waiting")}</Badge> : <Badge tone={tone}>{t(state)}</Badge>}
      {hasFindings && <Badge tone="bad">{t("hasFindings")}</Badge>}
      {noteCount > 0 && <Badge tone="warning">{t("hasNotes")}</Badge>}
    </div>
  );
}

const passText = ({ ended, versions, bytes, findingCount }: Admin.ImportPass) =>
  [ended && formatDateTime(ended), amount(versions, bytes), t("findingCount", { count: findingCount })]
    .filter(Boolean)
    .join(" · ");

function ImportCard({ of, reload }: { of: Admin.Import; reload: () => void }) {
  const { remote, busy, lastCopy, verification } = of;
  const pass = busy ? of.pass : undefined;
  const finished = of.state === "finished";
  const end = finished ? "forget" : "cancelImport";
  const cancel = () =>
    confirmAction({
      title: t("titleFor", { action: t(end), name: remote }),
      explanation: t("cancelImportHint"),
      submit: t(end),
      danger: !finished,
      command: commandLine("import", "cancel", remote),
      run: () => post("imports/{remote}/cancel", undefined, remote).then(reload),
    });
  const step = (verb: "verify" | "finish") => (
    <Button disabled={busy} onClick={() => edit(reload, (close) => <PassDialog remote={remote} verb={verb} onClose={close} />)}>
      {t(verb)}
    </Button>
  );
  const actions = (
    <>
      {step("verify")}
      {!finished && step("finish")}
      <Button onClick={() => void cancel()}>{t(end)}</Button>
    </>
  );
  const findings = (title: string, from?: Admin.ImportPass) =>
    from && <Findings title={title} rows={from.findings} count={from.findingCount} />;
  return (
    <Card title={t("importFrom", { remote })} actions={actions}>
      <Waiting since={of.failingSince} reason={of.error} />
      <Messages tone="warning" of={[of.warning]} />
      <Facts
        facts={[
          [t("state"), <State of={of} />],
          [t("intoTenant"), <Name>{of.tenant}</Name>],
          [t("buckets"), <Name>{of.buckets.join(", ") || t("allBuckets")}</Name>],
          [t("copiedData"), amount(of.copiedVersions, of.copiedBytes)],
          of.updatedVersions > 0 && [t("updated"), formatNumber(of.updatedVersions)],
          of.removedVersions > 0 && [t("deleted"), formatNumber(of.removedVersions)],
          pass && [t("thisPass"), <Name>{`${of.bucket ?? ""} · ${passText(pass)}`}</Name>],
          lastCopy && [t("lastPass"), passText(lastCopy)],
          verification && [t("lastVerify"), passText(verification)],
        ]}
      />
      {findings(t("thisPass"), pass)}
      {findings(t("notImported"), lastCopy)}
      {findings(t("differences"), verification)}
      <Findings title={t("notes")} rows={of.notes} count={of.noteCount} />
    </Card>
  );
}

export function ImportsPage() {
  const imports = useLoad(() => get("imports"), [], PROGRESS_MS);
  const start = async () => {
    const { items } = await get("remotes");
    if (items.length === 0) throw new Error(t("needsRemote"));
    edit(imports.reload, (close) => <StartDialog remotes={items} onClose={close} />);
  };
  const actions = (
    <Button kind="primary" icon={Plus} onClick={start}>
      {t("startImport")}
    </Button>
  );
  return (
    <Page title={t("imports")} subtitle={t("importsHint")} actions={actions}>
      <Loaded of={imports}>
        {({ items }) =>
          items.length > 0 ? (
            items.map((one) => <ImportCard key={one.remote} of={one} reload={imports.reload} />)
          ) : (
            <Card>
              <Empty icon={Import} title={t("noImports")} />
            </Card>
          )
        }
      </Loaded>
      <Card title={t("minioAccounts")} subtitle={t("minioAccountsHint")}>
        <Command text={commandLine("import", "start", "REMOTE", ...options({ tenant: "TENANT", iam: "EXPORT.zip" }))} />
      </Card>
    </Page>
  );
}
