import { signal } from "@preact/signals";
import { type JsonOptions, sendJson } from "./http";

/** How many requests of this tab may have changed a disk. */
export const ownChanges = signal(0);

/** How many shares this tab has opened for the first time. */
export const sharesSeen = signal(0);

/** Calls the disk API. `path` follows `/_disk/v1/`, as in "disks" or "home-bob/children". */
export function disk<T>(method: string, path: string, options?: JsonOptions): Promise<T> {
  return sendJson<T>(method, `disk/${path}`, options).finally(() => method !== "GET" && ownChanges.value++);
}
