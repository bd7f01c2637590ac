// The checklist for production, as `gabion admin doctor` evaluates it.
import { RefreshCw } from "lucide";
import { useState } from "preact/hooks";
import type * as Admin from "../generated/admin";
import { defineTexts } from "../i18n";
import { Badge, Button, Card, Command, formatDateTime, href, Loaded, Page, useLoad } from "../kit";
import { commandLine, ServerText } from "./action";
import { get } from "./api";
import { Verdict } from "./health";
import { t } from "./texts";

const TITLES = {
  "master-key": ["Master key", "主密钥"],
  backup: ["Backup", "备份"],
  alarms: ["Alarms", "告警"],
  tls: ["Encrypted connections", "连接加密"],
  "web-url": ["Address of the web application", "网页应用的地址"],
  devices: ["One drive on each device", "硬盘各用独立设备"],
  redundancy: ["Redundancy", "冗余"],
  voters: ["Metadata quorum", "元数据仲裁"],
  clocks: ["Clocks", "时钟"],
  mounts: ["Mount points", "挂载点"],
  "open-files": ["Open file limit", "打开文件数上限"],
  memory: ["Memory", "内存"],
  previews: ["Previews", "预览"],
  upgrade: ["Upgrade", "升级"],
  uploads: ["Unfinished uploads", "未完成的上传"],
  health: ["Health", "健康状况"],
} as const;

/** The page on which the findings of a check are mended. */
const PLACES: Record<string, string[]> = {
  backup: ["backups"],
  alarms: ["cluster", "alarms"],
  devices: ["cluster", "nodes"],
  redundancy: ["cluster", "nodes"],
  voters: ["cluster", "nodes"],
  health: ["cluster"],
};

const TONES = { ok: "good", warn: "warning", error: "bad", unchecked: "info" } as const;

const title = defineTexts(TITLES);
const isKnown = (name: string): name is keyof typeof TITLES => Object.hasOwn(TITLES, name);

function CheckItem({ name, state, summary, findings }: Admin.Check) {
  const place = state !== "ok" && PLACES[name];
  const shown = findings.some(({ isError }) => isError) ? "error" : state;
  return (
    <li class="stack tight">
      <div class="row">
        <h3>{isKnown(name) ? title(name) : name}</h3>
        <Badge tone={TONES[shown]}>{t(`check ${shown}`)}</Badge>
        {place && <a href={href(place)}>{t("openPage")}</a>}
      </div>
      {summary && <ServerText>{summary}</ServerText>}
      {findings.map(({ code, message, action }) => (
        <div key={message}>
          <ServerText>{`${message} (${code})`}</ServerText>
          <div class="muted">
            <ServerText>{`→ ${action}`}</ServerText>
          </div>
        </div>
      ))}
    </li>
  );
}

function Checks({ items, timeMicros }: Admin.Checklist) {
  const open = items.filter(({ state }) => state !== "ok");
  const count = open.length;
  return (
    <>
      <Verdict health={count > 0 ? "warn" : "ok"} title={count > 0 ? t("checksOpen", { count }) : t("checksPassed")}>
        {t("checkedAt", { time: formatDateTime(timeMicros / 1000, true) })}
      </Verdict>
      <Card>
        <ul class="cluster-list">
          {[...open, ...items.filter(({ state }) => state === "ok")].map((check) => (
            <CheckItem key={check.name} {...check} />
          ))}
        </ul>
      </Card>
    </>
  );
}

export function DoctorPage() {
  const [round, setRound] = useState(0); // unlike a reload, a new round removes the earlier result
  const checklist = useLoad(() => get("doctor"), [round]);
  const actions = (
    <Button icon={RefreshCw} onClick={() => setRound(round + 1)}>
      {t("checkAgain")}
    </Button>
  );
  return (
    <Page title={t("doctor")} subtitle={t("doctorHint")} actions={actions}>
      <Loaded of={checklist}>{(data) => <Checks {...data} />}</Loaded>
      <Command text={commandLine("doctor")} />
    </Page>
  );
}
