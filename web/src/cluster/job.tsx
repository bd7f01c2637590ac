import type { ComponentChildren } from "preact";
import type * as Admin from "../generated/admin";
import { Badge, Command, Dialog, Facts, Meter } from "../kit";
import { formatBytes, formatDateTime, formatDuration, formatNumber, formatPercent } from "../kit";
import { commandLine, ServerText } from "./action";
import { t } from "./texts";

export const isOpen = ({ state }: Admin.Job) => state === "running" || state === "paused";
export const jobTitle = (job: Admin.Job) => `${t(job.deep ? "deepScrub" : job.type)} ${job.name}`;

export function JobState({ job }: { job: Admin.Job }) {
  if (job.state === "done" && job.failedBlocks > 0) return <Badge tone="warning">{t("doneWithFailures")}</Badge>;
  const tones = { running: "info", paused: "warning", done: "good", cancelled: undefined } as const;
  return <Badge tone={tones[job.state]}>{t(job.state)}</Badge>;
}

function outlook({ waitingFor, secondsLeft }: Admin.Job) {
  if (waitingFor) return t("waitingFor", { what: waitingFor });
  return secondsLeft === undefined ? t("estimating") : t("timeLeft", { time: formatDuration(secondsLeft) });
}

export function JobProgress({ job, children }: { job: Admin.Job; children?: ComponentChildren }) {
  const running = job.state === "running";
  const figures = [
    formatPercent(Math.floor(job.fraction * 100) / 100),
    formatBytes(job.bytesMoved),
    running && t("perSecond", { amount: formatBytes(job.bytesPerSecond) }),
    running && outlook(job),
    job.failedBlocks > 0 && t("failures", { count: job.failedBlocks }),
  ];
  return (
    <div class="stack tight" role="group" aria-label={jobTitle(job)}>
      <div class="row">
        <h3>{jobTitle(job)}</h3>
        <JobState job={job} />
        <span class="grow" />
        {children}
      </div>
      <div class="muted">
        <ServerText>{job.reason}</ServerText>
      </div>
      <Meter label={jobTitle(job)} value={job.fraction} tone={running ? undefined : "warning"} />
      <span class="muted small">{figures.filter(Boolean).join(" · ")}</span>
    </div>
  );
}

export function JobDialog({ job, onClose }: { job: Admin.Job; onClose: () => void }) {
  const { findings } = job;
  return (
    <Dialog title={jobTitle(job)} onClose={onClose}>
      <Facts
        facts={[
          [t("state"), <JobState job={job} />],
          [t("reason"), <ServerText>{job.reason}</ServerText>],
          [t("started"), formatDateTime(job.started, true)],
          !!job.finished && [t("finished"), formatDateTime(job.finished, true)],
          [t("processed"), `${formatNumber(job.blocksDone)} / ${formatNumber(job.blocksTotal)} · ${formatBytes(job.bytesMoved)}`],
          [t("failed"), formatNumber(job.failedBlocks)],
          job.workers.length > 0 && [t("nodes"), job.workers.map(({ node }) => node).join(", ")],
          !!job.next && [t("continuedBy"), job.next],
          findings && [t("findings"), findings.summary ? <ServerText>{findings.summary}</ServerText> : t("noFindings")],
        ]}
      />
      <Command text={commandLine("job", "show", job.name)} />
    </Dialog>
  );
}
