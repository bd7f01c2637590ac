import type { ComponentChildren } from "preact";
import { useEffect, useId, useRef, useState } from "preact/hooks";
import { Button } from "./button";
import { messageOf } from "./format";
import { Notice } from "./status";

interface Labelled {
  label: string;
  /** The label is only for screen readers. */
  hideLabel?: boolean;
  hint?: ComponentChildren;
  disabled?: boolean;
}

interface Bound<T> extends Labelled {
  value: T;
  onChange: (value: T) => void;
}

type Control = (attributes: { id: string; "aria-describedby"?: string; disabled?: boolean }) => ComponentChildren;

/** A label and a hint around a control that the kit lacks. */
export function Field({ label, hideLabel, hint, disabled, children }: Labelled & { children: Control }) {
  const id = useId();
  return (
    <div class="field">
      <label for={id} class={hideLabel ? "unseen" : ""}>
        {label}
      </label>
      {children({ id, disabled, "aria-describedby": hint ? `${id}-hint` : undefined })}
      {hint && (
        <span id={`${id}-hint`} class="muted small">
          {hint}
        </span>
      )}
    </div>
  );
}

interface TextProps extends Bound<string> {
  type?: "text" | "password" | "search" | "number" | "date" | "month" | "datetime-local" | "url";
  placeholder?: string;
  required?: boolean;
  autofocus?: boolean;
  autocomplete?: string;
  inputMode?: "numeric" | "decimal";
  maxLength?: number;
  min?: number | string;
  max?: number | string;
  step?: number | "any";
}

export function TextField({ label, hideLabel, hint, disabled, onChange, type, autocomplete = "off", ...rest }: TextProps) {
  return (
    <Field {...{ label, hideLabel, hint, disabled }}>
      {(attributes) => (
        <input
          {...attributes}
          {...rest}
          type={type as "text"}
          autocomplete={autocomplete}
          autocapitalize="off"
          spellcheck={false}
          onInput={(event) => onChange(event.currentTarget.value)}
        />
      )}
    </Field>
  );
}

/** In a monospaced font, for documents and lists. */
export function TextArea(props: Bound<string> & { rows?: number; placeholder?: string; required?: boolean }) {
  const { value, onChange, rows = 8, placeholder, required } = props;
  return (
    <Field {...props}>
      {(attributes) => (
        <textarea
          {...attributes}
          {...{ value, rows, placeholder, required }}
          spellcheck={false}
          onInput={(event) => onChange(event.currentTarget.value)}
        />
      )}
    </Field>
  );
}

export function Select<T extends string>(props: Bound<T> & { options: readonly (readonly [value: T, label: string])[] }) {
  return (
    <Field {...props}>
      {(attributes) => (
        <select {...attributes} value={props.value} onChange={(event) => props.onChange(event.currentTarget.value as T)}>
          {props.options.map(([value, label]) => (
            <option key={value} value={value}>
              {label}
            </option>
          ))}
        </select>
      )}
    </Field>
  );
}

export function Checkbox({ label, hint, disabled, value, onChange }: Bound<boolean>) {
  return (
    <label class="checkbox">
      <input type="checkbox" checked={value} disabled={disabled} onChange={(event) => onChange(event.currentTarget.checked)} />
      <span>
        {label}
        {hint && <span class="muted small">{hint}</span>}
      </span>
    </label>
  );
}

export type Bind<Draft> = <Key extends keyof Draft>(key: Key) => { value: Draft[Key]; onChange: (value: Draft[Key]) => void };

/** The values of a form. `bind("name")` gives the properties that tie a field to one of them. */
export function useDraft<Draft extends object>(initial: Draft | (() => Draft)) {
  const [draft, setDraft] = useState(initial);
  const bind = <Key extends keyof Draft>(key: Key) => ({
    value: draft[key],
    onChange: (value: Draft[Key]) => setDraft((before) => ({ ...before, [key]: value })),
  });
  return [draft, bind] as const;
}

export interface FormProps {
  /** The form is busy until this settles, and shows what it throws. */
  onSubmit: () => unknown;
  /** The text of the submit button. */
  submit: string;
  danger?: boolean;
  disabled?: boolean;
  /** Buttons next to the submit button. */
  buttons?: ComponentChildren;
  children?: ComponentChildren;
}

export function Form({ onSubmit, submit, danger, disabled, buttons, children }: FormProps) {
  const [state, setState] = useState<{ busy?: boolean; error?: unknown }>({});
  const buttonRow = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (state.error) buttonRow.current?.scrollIntoView({ block: "nearest" });
  }, [state.error]);
  const run = async (event: Event) => {
    event.preventDefault();
    if (state.busy) return;
    setState({ busy: true });
    try {
      await onSubmit();
      setState({});
    } catch (error) {
      setState({ error });
    }
  };
  return (
    <form class="stack" onSubmit={(event) => void run(event)}>
      {children}
      {!!state.error && <Notice tone="bad">{messageOf(state.error)}</Notice>}
      <div ref={buttonRow} class="row buttons">
        <Button submit kind={danger ? "danger" : "primary"} busy={state.busy} disabled={disabled}>
          {submit}
        </Button>
        {buttons}
      </div>
    </form>
  );
}
