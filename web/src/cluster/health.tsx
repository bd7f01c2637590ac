import { CircleAlert, ShieldCheck, TriangleAlert } from "lucide";
import type * as Admin from "../generated/admin";
import { Badge, Button, Card, Command, Icon, Loaded, Name, Notice, Page, Stat, Table } from "../kit";
import { common, formatBytes, formatNumber, href, messageOf, useLoad } from "../kit";
import { commandLine, ServerText } from "./action";
import { get, REFRESH_MS } from "./api";
import { BackupsCard } from "./backups";
import { CapacityCard } from "./capacity";
import { Exposure } from "./exposure";
import { JobProgress } from "./job";
import { t as keyText } from "./key_texts";
import { explain } from "./problems";
import { t } from "./texts";
import { TrafficSummary } from "./traffic";

const LOOKS = { ok: ["good", ShieldCheck], warn: ["warning", TriangleAlert], error: ["bad", CircleAlert] } as const;

function safetyByDrives({ known, readable, survivesNodes, survivesDrives, lostObjects }: Admin.Redundancy): string {
  if (!readable) return t("unreadable");
  if (!known) return t("safetyUnknown");
  if (survivesDrives === 0) return t("survivesNothing");
  const subject = t(lostObjects > 0 ? "everyOtherObject" : "everyObject");
  const drives = t("driveCount", { count: survivesDrives });
  if (survivesNodes === 0) return t("survivesDrives", { subject, drives });
  return t("survivesNodes", { subject, drives, nodes: t("nodeCount", { count: survivesNodes }) });
}

function safety(redundancy: Admin.Redundancy): string {
  const { readable, survivesDrives, survivesDevices = survivesDrives } = redundancy;
  const byDrives = safetyByDrives(redundancy);
  if (!readable || survivesDevices >= survivesDrives) return byDrives;
  const byDevices = survivesDevices === 0 ? t("survivesNoDevice") : t("survivesDevices", { count: survivesDevices });
  return `${byDevices} ${t("onSeparateDevices", { byDrives })}`;
}

const LEVELS = ["drive", "node", "rack", "zone"] as const;

function safetyAndRule(redundancy: Admin.Redundancy): string {
  const { known, rule } = redundancy;
  if (!rule) return safety(redundancy);
  const named = LEVELS.find((level) => level === rule.level);
  const part = named ? t(`one ${named}`) : t("oneDomain", { level: rule.level });
  return `${safety(redundancy)} ${t(!known ? "rule" : rule.met ? "ruleMet" : "ruleNotMet", { part })}`;
}

export function Verdict({ health, title, children }: { health: Admin.Health; title: string; children: string }) {
  const [tone, icon] = LOOKS[health];
  return (
    <section class={`cluster-verdict ${tone}`} role="status">
      <Icon of={icon} />
      <div>
        <h2>{title}</h2>
        <p>{children}</p>
      </div>
    </section>
  );
}

function ProblemItem({ problem }: { problem: Admin.Problem }) {
  const { title, remedy, command, place } = explain(problem.code, problem.action);
  return (
    <li class="stack tight">
      <div class="row">
        <h3>{title}</h3>
        <Badge tone={LOOKS[problem.severity][0]}>{problem.code}</Badge>
      </div>
      <div class="muted">
        <ServerText>{problem.message}</ServerText>
      </div>
      <p>
        {remedy} {place && <a href={href(["cluster", place])}>{t(place === "nodes" ? "openNodes" : "openJobs")}</a>}
      </p>
      {command && <Command text={command} />}
    </li>
  );
}

function LostObjects({ count }: { count: number }) {
  const lost = useLoad(() => get("repair/lost"), [count]);
  return (
    <Card title={t("lostObjects")} subtitle={lost.data?.next && t("lostObjectsMore", { command: commandLine("repair", "lost") })}>
      <Loaded of={lost}>
        {({ items }) => (
          <Table
            label={t("lostObjects")}
            rows={items}
            rowKey={(one) => JSON.stringify([one.tenant, one.bucket, one.key, one.version])}
            columns={[
              { title: t("tenant"), cell: (one) => <Name>{one.tenant}</Name>, optional: true },
              { title: t("object"), cell: (one) => <Name>{`${one.bucket}/${one.key}`}</Name> },
              { title: common("size"), cell: (one) => formatBytes(one.bytes), kind: "number" },
              { title: t("reason"), cell: (one) => <ServerText>{one.reason}</ServerText> },
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}

function Status({ status }: { status: Admin.ClusterStatus }) {
  const { health, problems, notices, redundancy, jobs } = status;
  const upOf = (up: number, all: number) => `${formatNumber(up)} / ${formatNumber(all)}`;
  const devices = notices.filter(({ code }) => code === "SHARED_DEVICE");
  return (
    <>
      <Verdict health={health} title={t(health)}>
        {safetyAndRule(redundancy)}
      </Verdict>
      {devices.length > 0 && (
        <Notice tone="warning" title={t("sharedDevices")}>
          {devices.map(({ drives }) => (
            <p key={drives[0]}>
              <Name>{drives.join(", ")}</Name>
            </p>
          ))}
          <p>{t("sharedDevicesHint")}</p>
        </Notice>
      )}
      {problems.length > 0 && (
        <Card title={t("problems", { count: problems.length })}>
          <ul class="cluster-list">
            {problems.map((problem, index) => (
              <ProblemItem key={index} problem={problem} />
            ))}
          </ul>
        </Card>
      )}
      {redundancy.lostObjects > 0 && <LostObjects count={redundancy.lostObjects} />}
      <div class="columns narrow">
        <Stat label={t("nodesUp")} value={upOf(status.nodesUp, status.nodes)}>
          {status.clustered ? t("ledBy", { node: status.leader }) : t("standalone")}
        </Stat>
        <Stat label={t("drivesUp")} value={upOf(status.drivesUp, status.drives)}>
          {t("coded", { code: status.storageClass })}
        </Stat>
        <Stat label={t("metadataUp")} value={upOf(status.metadataMembersUp, status.metadataMembers)}>
          {t("groupCount", { count: status.groups })}
        </Stat>
        <Stat label={t("objectsAbout")} value={formatNumber(status.objects)}>
          {t("objectsHint")}
        </Stat>
      </div>
      {jobs.length > 0 && (
        <Card title={t("jobsInProgress")} actions={<Button href={href(["cluster", "jobs"])}>{t("openJobs")}</Button>}>
          {jobs.map((job) => (
            <JobProgress key={job.name} job={job} />
          ))}
        </Card>
      )}
      {status.backups && <BackupsCard backups={status.backups} />}
      <div class="columns">
        <CapacityCard space={status.capacity} />
        <TrafficSummary />
      </div>
      <Card title={keyText("theft")}>
        <Exposure text={status.exposure} />
      </Card>
      <Command text={commandLine("cluster", "status")} />
    </>
  );
}

export function HealthPage() {
  const status = useLoad(() => get("cluster"), [], REFRESH_MS);
  return (
    <Page title={t("health")}>
      {/* An earlier "healthy" must not stay on the screen when the cluster stops answering. */}
      {status.error ? (
        <>
          <Verdict health="error" title={t("noStatus")}>
            {messageOf(status.error)}
          </Verdict>
          <p>{t("noStatusHint")}</p>
        </>
      ) : (
        <Loaded of={status}>{(data) => <Status status={data} />}</Loaded>
      )}
    </Page>
  );
}
