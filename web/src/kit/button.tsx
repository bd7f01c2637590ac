import { Check, Copy } from "lucide";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Icon, type IconNode } from "./icon";
import { t } from "./texts";
import { attempt } from "./toast";

export interface ButtonProps {
  children?: ComponentChildren;
  kind?: "primary" | "danger" | "quiet";
  icon?: IconNode;
  /** The name of a button that shows only an icon. With children too, it shows only the icon on a phone. */
  label?: string;
  small?: boolean;
  disabled?: boolean;
  busy?: boolean;
  pressed?: boolean;
  submit?: boolean;
  /** Makes it a link. */
  href?: string;
  /** If this returns a promise, the button is busy until it settles, and a failure is shown as a toast. */
  onClick?: (event: MouseEvent) => unknown;
}

export function Button({ children, kind, icon, label, small, disabled, busy, pressed, submit, href, onClick }: ButtonProps) {
  const [running, setRunning] = useState(false);
  const waiting = busy || running;
  const shared = {
    class: `button ${kind ?? ""} ${small ? "small" : ""} ${!children ? "square" : label && icon ? "compact" : ""}`,
    "aria-label": label,
    title: label,
  };
  const content = (
    <>
      {waiting ? <span class="spinner" /> : icon && <Icon of={icon} />}
      {children && <span>{children}</span>}
    </>
  );
  if (href !== undefined) {
    return (
      <a {...shared} href={href}>
        {content}
      </a>
    );
  }
  // A busy button is not disabled, as that would take the focus from it.
  const click = async (event: MouseEvent) => {
    if (waiting) return event.preventDefault();
    const result = onClick?.(event);
    if (!(result instanceof Promise)) return;
    setRunning(true);
    await result.finally(() => setRunning(false));
  };
  return (
    <button
      {...shared}
      type={submit ? "submit" : "button"}
      disabled={disabled}
      aria-disabled={waiting || undefined}
      aria-pressed={pressed}
      onClick={(event) => void attempt(() => click(event))}
    >
      {content}
    </button>
  );
}

/** Also works on plain HTTP, where browsers have no clipboard API. */
async function copyText(text: string): Promise<void> {
  if (isSecureContext) return navigator.clipboard.writeText(text).catch(() => copyBySelection(text));
  copyBySelection(text);
}

function copyBySelection(text: string) {
  const focused = document.activeElement as HTMLElement | null;
  const area = Object.assign(document.createElement("textarea"), { value: text, className: "unseen" });
  (focused?.closest("dialog") ?? document.body).append(area);
  area.select();
  const copied = document.execCommand("copy");
  area.remove();
  focused?.focus();
  if (!copied) throw new Error(t("copyFailed"));
}

/** With children it is a labelled button, without them an icon. */
export function CopyButton({ text, children, kind }: { text: string; children?: ComponentChildren; kind?: ButtonProps["kind"] }) {
  const [copied, setCopied] = useState(false);
  const copy = async () => {
    await copyText(text);
    setCopied(true);
    setTimeout(() => setCopied(false), 2000);
  };
  return (
    <Button
      kind={kind ?? (children ? undefined : "quiet")}
      small={!children}
      icon={copied ? Check : Copy}
      label={children ? undefined : t(copied ? "copied" : "copy")}
      onClick={copy}
    >
      {children && (copied ? t("copied") : children)}
    </Button>
  );
}
