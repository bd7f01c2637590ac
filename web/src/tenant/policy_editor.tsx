// Policies are edited as text, so that nothing in them is lost. Templates append statements to that text.
import { Plus } from "lucide";
import type { ComponentChildren } from "preact";
import { useRef, useState } from "preact/hooks";
import { Button, FormDialog, Select, TextArea, TextField, common, messageOf, openDialog, toast, useDraft } from "../kit";
import { type Inputs, TEMPLATES, TEMPLATES_OF } from "./policy_templates";
import { explained } from "./shared";
import { t } from "./texts";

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

/** Numbers that JavaScript would round become strings, which mean the same in a policy. */
function withStatements(text: string, statements: object[]): string {
  const exact = text.replace(/"(?:\\.|[^"\\])*"|(-?\d[\d.eE+-]*)/g, (token, number?: string) =>
    number && String(Number(number)) !== number ? `"${number}"` : token,
  );
  const policy = text.trim() ? parsePolicy(exact) : { Version: "2012-10-17", Statement: [] };
  return JSON.stringify({ ...policy, Statement: [policy.Statement, statements].flat() }, null, 2);
}

type Template = keyof typeof TEMPLATES;

function TemplateFields({
  template,
  bucket,
  onAdd,
}: {
  template: Template;
  bucket: string;
  onAdd: (statements: object[]) => void;
}) {
  const [given, bind] = useDraft<Inputs>({ bucket, folder: "", user: "", provider: "", client: "" });
  const { inputs, statements } = TEMPLATES[template];
  const add = () => {
    const trimmed = Object.fromEntries(Object.entries(given).map(([name, text]) => [name, text.trim()])) as Inputs;
    const missing = inputs.find((input) => input !== "folder" && !trimmed[input]);
    if (missing) throw new Error(t("fillIn", { label: t(missing) }));
    onAdd(statements(trimmed));
  };
  return (
    <div class="tenant-fields">
      {inputs.map((input) => (
        <TextField key={input} label={t(input)} {...bind(input)} />
      ))}
      <Button icon={Plus} onClick={add}>
        {t("addStatement")}
      </Button>
    </div>
  );
}

interface PolicyDialogProps {
  title: string;
  submit: string;
  kind: keyof typeof TEMPLATES_OF;
  /** The bucket of a bucket policy. */
  bucket?: string;
  initial?: string;
  save: (document: string) => Promise<unknown>;
  onClose: () => void;
  /** Fields above the editor. */
  children?: ComponentChildren;
}

export function PolicyDialog({ title, submit, kind, bucket = "", initial = "", save, onClose, children }: PolicyDialogProps) {
  const [text, setText] = useState(() => indented(initial));
  const [template, setTemplate] = useState<Template | "">("");
  const editor = useRef<HTMLDivElement>(null);
  const add = (statements: object[]) => {
    setText(withStatements(text, statements));
    setTemplate("");
    const area = editor.current!.querySelector("textarea")!;
    area.focus();
    requestAnimationFrame(() => area.scrollTo(0, area.scrollHeight));
  };
  const check = async () => {
    if (template) throw new Error(t("notAdded"));
    parsePolicy(text);
    await save(text.trim());
  };
  return (
    <FormDialog size="wide" {...{ title, submit, onClose }} onSubmit={check}>
      {children}
      <Select
        label={t("template")}
        options={[["", t("noTemplate")], ...TEMPLATES_OF[kind].map((name) => [name, t(name)] as const)]}
        value={template}
        onChange={setTemplate}
      />
      {template && <TemplateFields {...{ template, bucket }} onAdd={add} />}
      <div ref={editor}>
        <TextArea label={t("document")} rows={12} placeholder={t("noStatement")} value={text} onChange={setText} />
      </div>
    </FormDialog>
  );
}

interface Edit extends Pick<PolicyDialogProps, "title" | "kind" | "bucket"> {
  /** The server must refuse it unless the stored document is still `previous`. */
  save: (document: string, previous: string) => Promise<unknown>;
  /** Fetches the stored document; empty if there is none. */
  read: () => Promise<string>;
}

/** Opens the editor on the stored document. Saving fails if somebody else has changed that since. */
export async function editPolicy({ read, save, ...rest }: Edit): Promise<void> {
  const initial = await read();
  const guarded = async (document: string) => {
    await explained(save(document, initial), { DeleteConflict: t("changedMeanwhile") });
    toast(common("saved"));
  };
  await openDialog((close) => (
    <PolicyDialog {...rest} submit={common("save")} initial={initial} save={guarded} onClose={close} />
  ));
}
