import { ScrollText, Search as SearchIcon } from "lucide";
import { useState } from "preact/hooks";
import {
  Badge,
  Button,
  Card,
  Command,
  CopyButton,
  Dialog,
  Empty,
  Facts,
  Loaded,
  Name,
  Notice,
  Page,
  Select,
  Table,
  TextField,
} from "../kit";
import { common, formatDateTime, openDialog, route, useLoad } from "../kit";
import { commandLine } from "./action";
import { type AuditRecord, continueSearch, type Found, hasFailed, RECORDS_MAX, type Search, startSearch } from "./records";
import { t } from "./texts";

const PERIODS = { tenMinutes: 600, hour: 3600, day: 86400, week: 7 * 86400 };
const SELECTIONS = ["changesAndFailures", "onlyFailures", "everything"] as const;

function RecordDialog({ record: { line, ...fields }, onClose }: { record: AuditRecord; onClose: () => void }) {
  const textOf = (value: unknown) => (typeof value === "string" ? value : JSON.stringify(value));
  return (
    <Dialog title={t("auditRecord")} size="wide" onClose={onClose} actions={<CopyButton text={line}>{t("copyJson")}</CopyButton>}>
      <Facts facts={Object.entries(fields).map(([name, value]) => [name, <Name>{textOf(value)}</Name>])} />
    </Dialog>
  );
}

function operationOf({ operation, path, type }: AuditRecord): string {
  if (path === "/console/api/session" && operation !== "GET") return t(operation === "POST" ? "signIn" : "signOut");
  return operation ?? type;
}

function Records({ records }: { records: AuditRecord[] }) {
  const callerOf = ({ principal, tenant, accessKey }: AuditRecord) =>
    principal ? `${principal.split(/[:/]/).at(-1)} (${tenant})` : (accessKey ?? "–");
  const subjectOf = ({ bucket, key, path }: AuditRecord) => (bucket ? [bucket, key].filter(Boolean).join("/") : (path ?? ""));
  const action = (record: AuditRecord) => (
    <>
      <div>
        <Name>{operationOf(record)}</Name>
      </div>
      <div class="muted small">
        <Name>{subjectOf(record)}</Name>
      </div>
      <time class="cluster-phone-only muted">{formatDateTime(record.time, true)}</time>
    </>
  );
  const result = (record: AuditRecord) =>
    !!record.status && <Badge tone={hasFailed(record) ? "bad" : "good"}>{record.status}</Badge>;
  const details = (record: AuditRecord) => (
    <Button small kind="quiet" onClick={() => void openDialog((close) => <RecordDialog record={record} onClose={close} />)}>
      {t("details")}
    </Button>
  );
  return (
    <Table
      label={t("auditLog")}
      rows={records}
      rowKey={({ node, seq }) => `${node} ${seq}`}
      empty={
        <Empty icon={ScrollText} title={t("noRecords")}>
          {t("noRecordsHint")}
        </Empty>
      }
      columns={[
        { title: t("time"), cell: ({ time }) => <span class="nowrap">{formatDateTime(time, true)}</span>, optional: true },
        { title: t("caller"), cell: (record) => <Name>{callerOf(record)}</Name>, optional: true },
        { title: t("action"), cell: action },
        { title: t("source"), cell: ({ source = "" }) => source.replace(/:\d+$/, ""), optional: true },
        { title: t("result"), cell: result },
        { title: t("details"), cell: details, kind: "actions" },
      ]}
    />
  );
}

export function AuditPage() {
  const initial: Search = {
    seconds: PERIODS.hour,
    tenant: route.value.query.get("tenant") ?? "",
    text: "",
    selection: SELECTIONS[0],
  };
  const [form, setForm] = useState(initial);
  const [asked, setAsked] = useState<{ search: Search; after?: Found }>({ search: initial });
  const { search, after } = asked;
  const found = useLoad((signal) => (after ? continueSearch(search, after, signal) : startSearch(search, signal)), [asked]);
  const run = (next: Search) => {
    setForm(next);
    setAsked({ search: { ...next, tenant: next.tenant.trim().toLowerCase(), text: next.text.trim() } });
  };
  const submit = (event: Event) => {
    event.preventDefault();
    run(form);
  };
  return (
    <Page title={t("auditLog")} subtitle={t("auditHint")}>
      <form class="cluster-filters" role="search" onSubmit={submit}>
        <Select
          label={t("period")}
          value={String(form.seconds)}
          options={Object.entries(PERIODS).map(([name, seconds]) => [String(seconds), t(name as keyof typeof PERIODS)])}
          onChange={(seconds) => run({ ...form, seconds: Number(seconds) })}
        />
        <Select
          label={t("show")}
          value={form.selection}
          options={SELECTIONS.map((one) => [one, t(one)])}
          onChange={(selection) => run({ ...form, selection })}
        />
        <TextField label={t("tenant")} value={form.tenant} onChange={(tenant) => setForm({ ...form, tenant })} />
        <TextField type="search" label={t("containing")} value={form.text} onChange={(text) => setForm({ ...form, text })} />
        <Button submit icon={SearchIcon}>
          {common("search")}
        </Button>
      </form>
      <Loaded of={found}>
        {(data) => (
          <>
            {data.missing.length > 0 && <Notice tone="warning">{t("missingLogs", { nodes: data.missing.join(", ") })}</Notice>}
            {data.gaps.length > 0 && <Notice tone="warning">{t("auditGaps", { nodes: data.gaps.join(", ") })}</Notice>}
            {data.cursors.size > 0 && (
              <Notice tone="warning">
                <div class="row">
                  <span class="grow">{t("searchIncomplete")}</span>
                  <Button small onClick={() => setAsked({ search, after: data })}>
                    {t("continueSearch")}
                  </Button>
                </div>
              </Notice>
            )}
            {data.truncated && <Notice>{t("truncated", { most: RECORDS_MAX })}</Notice>}
            <Card>
              <Records records={data.records} />
            </Card>
          </>
        )}
      </Loaded>
      <Command
        text={commandLine(
          "audit",
          "export",
          "--since",
          `${search.seconds / 60}m`,
          ...(search.tenant ? ["--tenant", search.tenant] : []),
        )}
      />
    </Page>
  );
}
