import { signal } from "@preact/signals";
import { CircleAlert, CircleCheck, X } from "lucide";
import { messageOf } from "./format";
import { Icon } from "./icon";
import { t } from "./texts";

interface Toast {
  id: number;
  text: string;
  failed: boolean;
  action?: { label: string; run: () => unknown };
}

const SHOWN_MAX = 3;
const toasts = signal<Toast[]>([]);
let lastId = 0;

function dismiss(id: number) {
  toasts.value = toasts.value.filter((one) => one.id !== id);
}

function show(message: Omit<Toast, "id">) {
  const id = ++lastId;
  const others = toasts.value.filter((one) => one.action || one.text !== message.text);
  toasts.value = [...others, { ...message, id }].slice(-SHOWN_MAX);
  setTimeout(() => dismiss(id), message.failed || message.action ? 12_000 : 4000);
}

/** Says that something has succeeded. `action` is a button in the message, such as Undo. */
export const toast = (text: string, action?: Toast["action"]) => show({ text, failed: false, action });

export const toastError = (error: unknown) => show({ text: messageOf(error), failed: true });

/** Runs what a user asked for, and shows its failure. */
export async function attempt(action: () => unknown): Promise<void> {
  try {
    await action();
  } catch (error) {
    toastError(error);
  }
}

export function Toasts() {
  return (
    <div class="toasts" role="status">
      {toasts.value.map(({ id, text, failed, action }) => (
        <div key={id} class={`toast ${failed ? "failed" : ""}`}>
          <Icon of={failed ? CircleAlert : CircleCheck} />
          <span>{text}</span>
          {action && (
            <button
              type="button"
              onClick={() => {
                dismiss(id);
                void attempt(action.run);
              }}
            >
              {action.label}
            </button>
          )}
          <button type="button" aria-label={t("close")} onClick={() => dismiss(id)}>
            <Icon of={X} />
          </button>
        </div>
      ))}
    </div>
  );
}
