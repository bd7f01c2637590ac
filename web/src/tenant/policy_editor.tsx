// Policies are edited as text, so that nothing in them is lost. Templates append statements to that text.
import { Plus } from "lucide";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Button, FormDialog, Select, TextArea, TextField, common, messageOf, openDialog, toast } from "../kit";
import { type Inputs, TEMPLATES, TEMPLATES_OF } from "./policy_templates";
import { useDraft } from "./shared";
import { t } from "./texts";

type Kind = keyof typeof TEMPLATES_OF;

function parsePolicy(text: string): { Statement: unknown } {
  let policy: unknown;
  try {
    policy = JSON.parse(text.trim());
  } catch (error) {
    throw new Error(text.trim() ? t("notJson", { reason: messageOf(error) }) : t("noStatement"));
  }
  if (typeof policy !== "object" || policy === null || !("Statement" in policy)) throw new Error(t("notPolicy"));
  return policy;
}

/** Spreads a one-line document over lines, unless parsing would change it, as it rounds long numbers. */
function indented(text: string): string {
  if (!text || text.trim().includes("\n")) return text;
  const policy: unknown = JSON.parse(text);
  const compact = text.replace(/("(?:\\.|[^"\\])*")|\s+/g, "$1");
  return JSON.stringify(policy) === compact ? JSON.stringify(policy, null, 2) : text;
}

export const PolicyText = ({ text }: { text: string }) => (
  <pre class="tenant-document" role="group" aria-label={t("document")} tabIndex={0}>
    {indented(text)}
  </pre>
);

interface EditorProps {
  kind: Kind;
  /** The bucket of a bucket policy. */
  bucket?: string;
  value: string;
  onChange: (text: string) => void;
}

function PolicyEditor({ kind, bucket = "", value, onChange }: EditorProps) {
  const [chosen, setChosen] = useState<keyof typeof TEMPLATES>(TEMPLATES_OF[kind][0]);
  const [given, bind] = useDraft<Inputs>({ bucket, folder: "", user: "", provider: "", client: "" });
  const { inputs, statements } = TEMPLATES[chosen];
  const append = () => {
    const trimmed = Object.fromEntries(Object.entries(given).map(([name, text]) => [name, text.trim()])) as Inputs;
    const missing = inputs.find((input) => input !== "folder" && !trimmed[input]);
    if (missing) throw new Error(t("fillIn", { label: t(missing) }));
    const policy = value.trim() ? parsePolicy(value) : { Version: "2012-10-17", Statement: [] };
    onChange(JSON.stringify({ ...policy, Statement: [policy.Statement, statements(trimmed)].flat() }, null, 2));
  };
  return (
    <>
      <div class="tenant-fields">
        <Select
          label={t("template")}
          options={TEMPLATES_OF[kind].map((name) => [name, t(name)])}
          value={chosen}
          onChange={setChosen}
        />
        {inputs.map((input) => (
          <TextField key={input} label={t(input)} {...bind(input)} />
        ))}
        <Button icon={Plus} onClick={append}>
          {t("addStatement")}
        </Button>
      </div>
      <TextArea label={t("document")} rows={14} placeholder={t("noStatement")} value={value} onChange={onChange} />
    </>
  );
}

interface PolicyDialogProps extends Pick<EditorProps, "kind" | "bucket"> {
  title: string;
  submit: string;
  initial?: string;
  save: (document: string) => Promise<unknown>;
  onClose: () => void;
  /** Fields above the editor. */
  children?: ComponentChildren;
}

export function PolicyDialog({ title, submit, kind, bucket, initial = "", save, onClose, children }: PolicyDialogProps) {
  const [text, setText] = useState(() => indented(initial));
  const check = async () => {
    parsePolicy(text);
    await save(text.trim());
  };
  return (
    <FormDialog size="wide" {...{ title, submit, onClose }} onSubmit={check}>
      {children}
      <PolicyEditor {...{ kind, bucket }} value={text} onChange={setText} />
    </FormDialog>
  );
}

interface Edit extends Pick<PolicyDialogProps, "title" | "kind" | "bucket" | "save"> {
  /** Fetches the stored document; empty if there is none. */
  read: () => Promise<string>;
}

/** Opens the editor on the stored document. Saving fails if somebody else has changed that since. */
export async function editPolicy({ read, save, ...rest }: Edit): Promise<void> {
  const initial = await read();
  const guarded = async (document: string) => {
    if ((await read()) !== initial) throw new Error(t("changedMeanwhile"));
    await save(document);
    toast(common("saved"));
  };
  await openDialog((close) => (
    <PolicyDialog {...rest} submit={common("save")} initial={initial} save={guarded} onClose={close} />
  ));
}
