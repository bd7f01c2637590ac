// The progress and the result of a restore, a dry run or a drill.
import { useState } from "preact/hooks";
import { commandLine, confirmAction } from "../cluster/action";
import { get, post } from "../cluster/api";
import type * as Admin from "../generated/admin";
import { Badge, Button, Command, Facts, Loaded, Meter, Name, Notice } from "../kit";
import { formatDateTime, formatNumber, formatPercent, useLoad } from "../kit";
import { Findings, Messages, PROGRESS_MS, Waiting, amount, zonedTime } from "./shared";
import { t } from "./texts";

export function RestoreState({ job: { state, problem, dryRun, fraction } }: { job: Admin.Restore }) {
  if (state === "running" && problem) return <Badge tone="warning">{t("waiting")}</Badge>;
  if (state === "running")
    return <Badge tone="info">{`${t("running")} ${formatPercent(Math.floor(fraction * 100) / 100)}`}</Badge>;
  if (state === "done") return dryRun ? <Badge>{t("dryRunDone")}</Badge> : <Badge tone="good">{t("done")}</Badge>;
  if (state === "cancelled") return <Badge tone="warning">{t("cancelled")}</Badge>;
  return <Badge tone="bad">{state === "incomplete" || state === "failed" ? t(state) : state}</Badge>;
}

export function subjectOf({ type, tenant = "", bucket, prefix, to = "" }: Admin.Restore): string {
  if (type === "cluster") return t("wholeRepository");
  if (type === "tenant") return t("tenantNamed", { name: tenant });
  if (type === "drill") return t("drill");
  const source = [bucket, prefix].filter(Boolean).join("/");
  return type === "in-place" ? t("restoredInPlace", { source }) : t("restoredTo", { source, to });
}

const EFFECTS: Record<string, "wouldWrite" | "wouldDelete" | "validAgain"> = {
  write: "wouldWrite",
  delete: "wouldDelete",
  revived: "validAgain",
};

function RestoreFindings({ job: { name, findingPages, state } }: { job: Admin.Restore }) {
  const [page, setPage] = useState(0);
  const findings = useLoad(() => get("restores/{name}/findings/{page}", name, page), [name, page, state]);
  const described = (finding: Admin.RestoreFinding) => {
    const { what, reason } = finding;
    const effect = t(EFFECTS[what] ?? "notRestored");
    return { ...finding, reason: reason ? `${effect}: ${reason}` : effect };
  };
  return (
    <>
      <Loaded of={findings}>
        {({ items }) => <Findings title={t("findings")} rows={items.map(described)} count={items.length} />}
      </Loaded>
      {findingPages > 1 && (
        <div class="row">
          <Button small disabled={page === 0} onClick={() => setPage(page - 1)}>
            {t("previous")}
          </Button>
          {t("pageOf", { page: page + 1, pages: findingPages })}
          <Button small disabled={page + 1 >= findingPages} onClick={() => setPage(page + 1)}>
            {t("next")}
          </Button>
        </div>
      )}
    </>
  );
}

function Report({ job, reload }: { job: Admin.Restore; reload: () => void }) {
  const { name, state, problem, heldBuckets } = job;
  const running = state === "running";
  const control = (action: "cancelRestore" | "turnRulesOn", verb: "cancel" | "resume") => {
    const act = () =>
      confirmAction({
        title: t("titleFor", { action: t(action), name }),
        explanation: t(`${action}Hint`),
        submit: t(action),
        danger: verb === "cancel",
        command: commandLine("backup", "restore", verb === "resume" ? "enable-rules" : verb, name),
        run: () => post(`restores/{name}/${verb}`, undefined, name).then(reload),
      });
    return (
      <div class="row">
        <Button onClick={() => void act()}>{t(action)}</Button>
      </div>
    );
  };
  const counts = (["unchanged", "deleted", "destroyed", "failed"] as const).filter((count) => job[count] > 0);
  return (
    <>
      {running ? <Waiting reason={problem} /> : <Messages tone="bad" of={[problem]} />}
      {state === "incomplete" && <Notice tone="bad">{t("incompleteHint", { count: job.failed })}</Notice>}
      {job.dryRun && <Notice>{t("dryRunNotice")}</Notice>}
      {running && <Meter label={name} value={job.fraction} />}
      <Facts
        facts={[
          [t("state"), <RestoreState job={job} />],
          [t("subject"), <Name>{subjectOf(job)}</Name>],
          [t("source"), <Name>{job.backup ?? job.from ?? ""}</Name>],
          [t("time"), zonedTime(job.at)],
          !!job.currentBucket && [t("currentBucket"), <Name>{job.currentBucket}</Name>],
          [t(job.dryRun ? "wouldWrite" : "written"), amount(job.versions, job.bytes)],
          ...counts.map(
            (count) => [t(job.dryRun && count === "deleted" ? "wouldDelete" : count), formatNumber(job[count])] as const,
          ),
          [t("started"), formatDateTime(job.started, true)],
          !!job.finished && [t("ended"), formatDateTime(job.finished, true)],
        ]}
      />
      <Messages tone="info" title={t("notes")} of={job.notes} />
      {running && control("cancelRestore", "cancel")}
      {!running && heldBuckets > 0 && (
        <>
          <Notice tone="warning">{t("rulesOffHint")}</Notice>
          {control("turnRulesOn", "resume")}
        </>
      )}
      {job.findingPages > 0 && <RestoreFindings job={job} />}
      <Command text={commandLine("backup", "restore", "status", name)} />
    </>
  );
}

export function RestoreReport({ name }: { name: string }) {
  const loaded = useLoad(() => get("restores/{name}", name), [name], PROGRESS_MS);
  return <Loaded of={loaded}>{(job) => <Report job={job} reload={loaded.reload} />}</Loaded>;
}
