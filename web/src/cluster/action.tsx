import { Command, confirm } from "../kit";

const quoted = (word: string) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

/** A `gabion admin` command that can be pasted into a shell. Words that are not strings are left out. */
export const commandLine = (...words: (string | false | undefined)[]) =>
  ["gabion admin", ...words.filter((word) => typeof word === "string").map(quoted)].join(" ");

interface Action {
  title: string;
  explanation: string;
  submit: string;
  command: string;
  danger?: boolean;
  typed?: string;
  run: () => Promise<unknown>;
}

/** Explains an action, shows its command, and runs it if the operator confirms. */
export const confirmAction = ({ explanation, command, run, ...question }: Action) =>
  confirm({
    ...question,
    action: run,
    body: (
      <>
        <p>{explanation}</p>
        <Command text={command} />
      </>
    ),
  });

/** A sentence from the server, which writes English. */
export const ServerText = ({ children }: { children: string }) => (
  <p lang="en" class="name">
    {children}
  </p>
);
