import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { common, FormDialog, openDialog, TextField } from "../kit";
import { failure } from "./errors";
import { stemLength } from "./store";

interface Question {
  title: string;
  submit: string;
  hint?: string;
  /** Of what is renamed. */
  item?: { name: string; folder: boolean };
  action: (name: string) => Promise<unknown>;
}

function NameDialog({ title, submit, hint, item, action, onClose }: Question & { onClose: () => void }) {
  const [text, setText] = useState(item?.name ?? "");
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (item) box.current!.querySelector("input")!.setSelectionRange(0, stemLength(item.name, item.folder));
  }, []);
  const onSubmit = async () => {
    const name = text.trim();
    if (text === item?.name || name === item?.name) return;
    if (/^\.{0,2}$|\//.test(name) || new Blob([name]).size > 255) throw failure("InvalidName");
    await action(name);
  };
  return (
    <FormDialog {...{ title, submit, onClose, onSubmit }}>
      <div ref={box}>
        <TextField label={common("name")} hint={hint} required value={text} onChange={setText} />
      </div>
    </FormDialog>
  );
}

export const askForName = (question: Question) => openDialog((close) => <NameDialog {...question} onClose={close} />);
