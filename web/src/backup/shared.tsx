// What the pages for backups, restores, replication, imports and remotes have in common.
import type { ComponentChildren } from "preact";
import { ServerText } from "../cluster/action";
import { Name, Notice, Table, TextField, type Tone } from "../kit";
import { formatBytes, formatDateTime, href, openDialog } from "../kit";
import { t } from "./texts";

export const PROGRESS_MS = 2000;

export interface Closable {
  onClose: () => void;
}

export interface Binding {
  value: string;
  onChange: (value: string) => void;
}

/** Opens a dialog, and reloads the page's data when it is closed. */
export const edit = (reload: () => void, render: (close: () => void) => ComponentChildren) =>
  void openDialog(render).then(reload);

/** An empty field is left out of a request. */
export const optional = (text: string) => text.trim() || undefined;

/** Options for `commandLine`. Those that are false, empty or undefined are left out. */
export const options = (values: Record<string, string | number | boolean | undefined>) =>
  Object.entries(values).flatMap(([name, value]) => {
    if (value === true) return [`--${name}`];
    return value || value === 0 ? [`--${name}`, String(value)] : [];
  });

export const choices = (items: { name: string }[]) => items.map(({ name }) => [name, name] as const);

export const amount = (count: number, bytes: number) => `${t("versions", { count })} · ${formatBytes(bytes)}`;

export const timeZone = () => Intl.DateTimeFormat().resolvedOptions().timeZone;

export const zonedTime = (time: string) => `${formatDateTime(time, true)} (${timeZone()})`;

/** The value of a TimeField in RFC 3339. */
export const timeIn = (text: string) => (Number.isNaN(Date.parse(text)) ? undefined : new Date(text).toISOString());

export function TimeField({ label, ...rest }: Binding & { label: string; hint?: string; required?: boolean }) {
  return <TextField type="datetime-local" step={1} max="9999-12-31T23:59" label={`${label} (${timeZone()})`} {...rest} />;
}

/** Without TLS, a passphrase is sent only to the browser's own machine. Forms also disable their submit button. */
export function PassphraseField(props: Binding & { label: string; hint?: string }) {
  if (!isSecureContext) return <Notice tone="bad">{t("needsTls")}</Notice>;
  return <TextField required type="password" autocomplete="new-password" {...props} />;
}

export const LinkTo = ({ part, name }: { part: string; name: string }) => (
  <a href={href([part, name])}>
    <Name>{name}</Name>
  </a>
);

/** Sentences from the server. Shows nothing if there are none. */
export function Messages({ tone, title, of }: { tone: Tone; title?: string; of: (string | undefined)[] }) {
  const lines = of.filter((line) => line !== undefined);
  if (lines.length === 0) return null;
  return (
    <Notice tone={tone} title={title}>
      {lines.map((line) => (
        <ServerText>{line}</ServerText>
      ))}
    </Notice>
  );
}

export function Waiting({ since, reason }: { since?: string; reason?: string }) {
  return <Messages tone="warning" title={since ? t("waitsSince", { time: formatDateTime(since) }) : t("waits")} of={[reason]} />;
}

interface Finding {
  bucket?: string;
  key?: string;
  version?: string;
  versionId?: string;
  reason?: string;
}

/** Objects with what is wrong about each. `count` includes those that the server does not list. */
export function Findings({ title, rows, count }: { title: string; rows: Finding[]; count: number }) {
  if (count === 0) return null;
  const object = ({ bucket, key, version, versionId }: Finding) => (
    <>
      <Name>{[bucket, key].filter(Boolean).join("/")}</Name>
      <div class="muted small name">{version ?? versionId}</div>
    </>
  );
  return (
    <>
      <h3>{title}</h3>
      <Table
        label={title}
        rows={rows}
        rowKey={(row) => rows.indexOf(row)}
        columns={[
          { title: t("object"), cell: object },
          { title: t("details"), cell: ({ reason }) => <Name>{reason ?? ""}</Name> },
        ]}
      />
      {count > rows.length && <p class="muted">{t("notListed", { count: count - rows.length })}</p>}
    </>
  );
}
