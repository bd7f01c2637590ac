import { signal } from "@preact/signals";
import { X } from "lucide";
import { type ComponentChildren, Fragment } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { Button } from "./button";
import { Form, type FormProps, TextField } from "./form";
import { Name } from "./layout";
import { t } from "./texts";
import { Toasts } from "./toast";

interface DialogProps {
  title: string;
  onClose: () => void;
  size?: "wide" | "full";
  /** Buttons in the title bar. */
  actions?: ComponentChildren;
  children?: ComponentChildren;
}

/** The open dialogs, the topmost last. It shows the toasts, since everything below a modal dialog is inert. */
const modals = signal<string[]>([]);

/** What had the focus before the first of the open dialogs. */
let opener: Element | null = null;

/** A modal dialog, open for as long as it is rendered. */
export function Dialog({ title, onClose, size, actions, children }: DialogProps) {
  const id = useId();
  const element = useRef<HTMLDialogElement>(null);
  const close = useRef(onClose);
  close.current = onClose;
  useLayoutEffect(() => {
    const dialog = element.current!;
    const closed = () => close.current();
    dialog.addEventListener("close", closed);
    if (modals.value.length === 0) opener = document.activeElement;
    dialog.showModal();
    if (!dialog.querySelector("[autofocus]"))
      dialog.querySelector<HTMLElement>("input:enabled, select, textarea, [type=submit]")?.focus();
    modals.value = [...modals.value, id];
    return () => {
      dialog.removeEventListener("close", closed);
      dialog.close(); // returns the focus to where it was
      modals.value = modals.value.filter((other) => other !== id);
      // A dialog that replaced another one would return the focus to a button that is gone.
      const lost = document.activeElement === document.body || dialog.contains(document.activeElement);
      if (modals.value.length === 0 && lost && opener instanceof HTMLElement) opener.focus({ preventScroll: true });
    };
  }, []);
  return (
    <dialog ref={element} class={size} aria-labelledby={id}>
      <header>
        <h2 id={id}>
          <Name>{title}</Name>
        </h2>
        {actions}
        <Button kind="quiet" icon={X} label={t("close")} onClick={onClose} />
      </header>
      <div class="stack">{children}</div>
      {modals.value.at(-1) === id && <Toasts />}
    </dialog>
  );
}

/** A dialog with a form. It closes when `onSubmit` has succeeded, unless that returns false. */
export function FormDialog({ title, onClose, size, onSubmit, ...form }: DialogProps & Omit<FormProps, "buttons">) {
  return (
    <Dialog {...{ title, onClose, size }}>
      <Form
        {...form}
        onSubmit={async () => (await onSubmit()) === false || onClose()}
        buttons={<Button onClick={onClose}>{t("cancel")}</Button>}
      />
    </Dialog>
  );
}

const opened = signal<{ key: number; render: () => ComponentChildren; close: () => void }[]>([]);
let lastKey = 0;

/** Opens a dialog from an event handler: `openDialog((close) => <NewUser onClose={close} />)`. Resolves when it is closed. */
export function openDialog(render: (close: () => void) => ComponentChildren): Promise<void> {
  return new Promise((resolve) => {
    const key = ++lastKey;
    const close = () => {
      opened.value = opened.value.filter((one) => one.key !== key);
      resolve();
    };
    opened.value = [...opened.value, { key, close, render: () => render(close) }];
  });
}

export function closeDialogs() {
  for (const one of opened.peek()) one.close();
}

interface Question {
  title: string;
  body?: ComponentChildren;
  submit: string;
  danger?: boolean;
  /** Text that the user must type, before something that cannot be undone. */
  typed?: string;
  /** Runs on confirmation. The dialog stays open and shows the error if it fails. */
  action?: () => unknown;
}

function Confirmation({ title, body, submit, danger, typed, action, onClose }: Question & { onClose: () => void }) {
  const [text, setText] = useState("");
  const run = async () => {
    if (typed !== undefined && text.trim() !== typed.trim()) throw new Error(t("notConfirmed", { text: typed }));
    await action?.();
  };
  return (
    <FormDialog {...{ title, submit, danger, onClose }} onSubmit={run}>
      {typeof body === "string" ? <p>{body}</p> : body}
      {typed !== undefined && <TextField label={t("typeToConfirm", { text: typed })} value={text} onChange={setText} />}
    </FormDialog>
  );
}

/** Resolves to whether the user confirmed and the action succeeded. */
export async function confirm(question: Question): Promise<boolean> {
  let confirmed = false;
  const action = async () => {
    await question.action?.();
    confirmed = true;
  };
  await openDialog((close) => <Confirmation {...question} action={action} onClose={close} />);
  return confirmed;
}

/** Renders what openDialog and toast show. A page has one. */
export function Overlays() {
  return (
    <>
      {opened.value.map(({ key, render }) => (
        <Fragment key={key}>{render()}</Fragment>
      ))}
      {modals.value.length === 0 && <Toasts />}
    </>
  );
}
