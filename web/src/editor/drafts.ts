// Text that is typed but not saved. It stays in this browser through a reload, a closed tab and the end of a session.
import { session } from "../api/session";
import type { Text } from "./text_format";

export interface Draft extends Text {
  /** Each editor has its own, so that two tabs with the same file do not overwrite each other's text. */
  key: string;
  disk: string;
  node: string;
  /** The id of the file's folder. */
  parent: string;
  name: string;
  /** The file's text when the editing began, or at the last save. */
  base: string;
}

/** Those that did not fit into the browser's storage. */
const inMemory = new Map<string, Draft>();

addEventListener("beforeunload", (event) => inMemory.size > 0 && event.preventDefault());

const userPrefix = () => `gabion.draft ${session.peek()?.arn} `;

export const newDraftKey = () => userPrefix() + crypto.getRandomValues(new Uint32Array(2)).join("-");

export function forgetDraft({ key }: Draft) {
  inMemory.delete(key);
  localStorage.removeItem(key);
}

/** Returns whether the text would survive closing the page. */
export function keepDraft(draft: Draft): boolean {
  try {
    if (draft.text === draft.base) localStorage.removeItem(draft.key);
    else localStorage.setItem(draft.key, JSON.stringify(draft));
    inMemory.delete(draft.key);
    return true;
  } catch {
    inMemory.set(draft.key, draft);
    return false;
  }
}

/** Of the user who is signed in. */
export function listDrafts(): Draft[] {
  return [...new Set([...inMemory.keys(), ...Object.keys(localStorage)])]
    .filter((key) => key.startsWith(userPrefix()))
    .map((key) => inMemory.get(key) ?? (JSON.parse(localStorage.getItem(key)!) as Draft));
}
