import { CircleAlert, CircleCheck, Compass, Inbox, Info, TriangleAlert } from "lucide";
import type { ComponentChildren } from "preact";
import { Button } from "./button";
import { messageOf } from "./format";
import { Icon, type IconNode } from "./icon";
import { Page } from "./layout";
import { t } from "./texts";

export type Tone = "info" | "good" | "warning" | "bad";

export const Badge = ({ tone, children }: { tone?: Tone; children: ComponentChildren }) => (
  <span class={`badge ${tone ?? ""}`}>{children}</span>
);

const TONE_ICONS = { info: Info, good: CircleCheck, warning: TriangleAlert, bad: CircleAlert };

export function Notice({ tone = "info", title, children }: { tone?: Tone; title?: string; children?: ComponentChildren }) {
  return (
    <div class={`notice ${tone}`} role={tone === "bad" ? "alert" : undefined}>
      <Icon of={TONE_ICONS[tone]} />
      <div>
        {title && <strong>{title}</strong>}
        {children}
      </div>
    </div>
  );
}

/** A bar for progress or fill. `value` is a fraction from 0 to 1. */
export function Meter({ label, value, tone }: { label: string; value: number; tone?: Tone }) {
  const percent = Math.min(100, Math.max(0, value * 100 || 0));
  return (
    <div class={`meter ${tone ?? ""}`} role="progressbar" aria-label={label} aria-valuenow={Math.round(percent)}>
      <div style={{ width: `${percent}%` }} />
    </div>
  );
}

interface EmptyProps {
  icon?: IconNode;
  title: string;
  /** What the user can do next. */
  children?: ComponentChildren;
  action?: ComponentChildren;
}

export function Empty({ icon = Inbox, title, children, action }: EmptyProps) {
  return (
    <div class="empty">
      <Icon of={icon} />
      <strong>{title}</strong>
      {children && <p class="muted">{children}</p>}
      {action && <div class="row">{action}</div>}
    </div>
  );
}

export function Loading() {
  return (
    <div class="loading" role="status">
      <span class="spinner" />
      {t("loading")}
    </div>
  );
}

export function Failure({ error, retry }: { error: unknown; retry?: () => unknown }) {
  return (
    <div role="alert">
      <Empty icon={CircleAlert} title={t("loadFailed")} action={retry && <Button onClick={retry}>{t("retry")}</Button>}>
        {messageOf(error)}
      </Empty>
    </div>
  );
}

export const NotFound = () => (
  <Page title={t("notFound")}>
    <Empty icon={Compass} title="404">
      {t("notFoundHint")}
    </Empty>
  </Page>
);
