// The progress of the uploads.
import { ChevronDown, ChevronUp, CircleCheck, Pause, Play, RotateCw, X } from "lucide";
import type { ComponentChildren } from "preact";
import { useRef, useState } from "preact/hooks";
import { hasCode } from "../files/errors";
import { baseName } from "../files/store";
import { Button, common, confirm, formatBytes, formatDuration, formatName, Icon, messageOf, Meter, Name } from "../kit";
import { KindIcon } from "../preview/thumbnail";
import { cancel, clear, pause, queue, resume, type Upload } from "./queue";
import { t } from "./texts";
import "./upload.css";

const ROWS_MAX = 30;
const RATE_WINDOW_MS = 8000;

interface RowProps {
  path: string;
  status: string;
  failed?: boolean;
  children: ComponentChildren;
}

export function TrayRow({ path, status, failed, children }: RowProps) {
  return (
    <li>
      <KindIcon item={{ name: path, folder: path.endsWith("/") }} />
      <div class="grow" title={formatName(path)}>
        <Name>{baseName(path)}</Name>
        <small class={failed ? "failed" : "muted"}>{status}</small>
      </div>
      {children}
    </li>
  );
}

function statusOf({ state, sent, file, retrying, error }: Upload): string {
  const progress = t("progress", { sent: formatBytes(sent), size: formatBytes(file.size) });
  if (state === "running") return retrying ? t("retrying") : progress;
  if (state === "failed" || state === "cancelled") return messageOf(error);
  return state === "paused" ? `${t(state)} · ${progress}` : t(state);
}

function uploadRow(upload: Upload) {
  const { state, path, token } = upload;
  const name = formatName(baseName(path));
  const replace = () => {
    upload.clash = "replace";
    resume([upload]);
  };
  const button = (icon: typeof X, label: string, act: (chosen: Upload[]) => void) => (
    <Button kind="quiet" small {...{ icon, label }} onClick={() => act([upload])} />
  );
  return (
    <TrayRow key={token} path={path} status={statusOf(upload)} failed={state === "failed"}>
      {state === "failed" && hasCode(upload.error, "NameTaken") ? (
        <Button small onClick={replace}>
          {t("replace")}
        </Button>
      ) : state === "failed" ? (
        button(RotateCw, t("retry", { name }), resume)
      ) : state === "paused" ? (
        button(Play, t("resume", { name }), resume)
      ) : (
        (state === "running" || state === "waiting") && button(Pause, t("pause", { name }), pause)
      )}
      {state === "done" || state === "skipped" ? (
        <Icon of={CircleCheck} class="finished" />
      ) : (
        button(X, t("cancel", { name }), cancel)
      )}
    </TrayRow>
  );
}

/** Bytes per second over the last few seconds; 0 while unknown. */
function useRate(sent: number, active: boolean): number {
  const samples = useRef<{ time: number; sent: number }[]>([]);
  const time = performance.now();
  samples.current = active ? [...samples.current.filter((one) => time - one.time < RATE_WINDOW_MS), { time, sent }] : [];
  const oldest = samples.current[0];
  return oldest && time - oldest.time > 1000 ? Math.max(0, ((sent - oldest.sent) * 1000) / (time - oldest.time)) : 0;
}

/** `interrupted` are TrayRows of uploads from an earlier visit. */
export function Tray({ interrupted = [] }: { interrupted?: ComponentChildren[] }) {
  const [chosenExpanded, setExpanded] = useState<boolean | undefined>(undefined);
  const { uploads, offline } = queue.value;
  // In the order shown.
  const by: Record<Upload["state"], Upload[]> = {
    failed: [],
    running: [],
    paused: [],
    waiting: [],
    skipped: [],
    done: [],
    cancelled: [],
  };
  let size = 0;
  let sent = 0;
  for (const upload of uploads) {
    by[upload.state].push(upload);
    if (upload.state === "failed" || upload.state === "skipped") continue;
    size += upload.file.size;
    sent += upload.sent;
  }
  const active = by.running.length + by.waiting.length > 0;
  const open = active || by.paused.length > 0;
  const rate = useRate(sent, active);
  if (uploads.length + interrupted.length === 0) return null;

  const expanded = chosenExpanded ?? (open || by.failed.length + interrupted.length > 0);
  const done = by.done.length + by.skipped.length;
  const title = open
    ? t(active ? "uploading" : "pausedAll", { done, total: uploads.length })
    : by.failed.length > 0
      ? t("someFailed", { count: by.failed.length })
      : done > 0
        ? t("finished", { count: done })
        : t("interrupted", { count: interrupted.length });
  const close = async () => {
    if (open && !(await confirm({ title: t("cancelTitle"), body: t("cancelBody"), submit: t("cancelAll"), danger: true })))
      return;
    cancel(uploads);
    clear();
  };
  const shown = Object.values(by).flatMap((some) => some.slice(0, ROWS_MAX));
  return (
    <section class="tray" aria-label={t("uploads")}>
      <header>
        <div class="grow">
          <strong aria-live={open ? "off" : "polite"}>{title}</strong>
          {!open && by.skipped.length > 0 && <small class="muted">{t("skippedCount", { count: by.skipped.length })}</small>}
          {open && (
            <small class="muted">
              {offline ? t("offline") : t("progress", { sent: formatBytes(sent), size: formatBytes(size) })}
              {rate > 0 && ` · ${t("rate", { rate: formatBytes(rate), time: formatDuration((size - sent) / rate) })}`}
            </small>
          )}
        </div>
        {active && <Button kind="quiet" icon={Pause} label={t("pauseAll")} onClick={() => pause(uploads)} />}
        {open && !active && <Button kind="quiet" icon={Play} label={t("resumeAll")} onClick={() => resume(by.paused)} />}
        {!open && by.failed.length > 1 && (
          <Button kind="quiet" icon={RotateCw} label={t("retryAll")} onClick={() => resume(by.failed)} />
        )}
        <Button
          kind="quiet"
          icon={expanded ? ChevronDown : ChevronUp}
          label={t(expanded ? "hideList" : "showList")}
          onClick={() => setExpanded(!expanded)}
        />
        {uploads.length > 0 && <Button kind="quiet" icon={X} label={open ? t("cancelAll") : common("close")} onClick={close} />}
      </header>
      {open && <Meter label={t("uploads")} value={size > 0 ? sent / size : done / uploads.length} />}
      {expanded && (
        <ul tabIndex={0} aria-label={t("uploads")}>
          {interrupted}
          {shown.slice(0, ROWS_MAX).map(uploadRow)}
          {uploads.length > ROWS_MAX && <li class="muted">{t("more", { count: uploads.length - ROWS_MAX })}</li>}
        </ul>
      )}
    </section>
  );
}
