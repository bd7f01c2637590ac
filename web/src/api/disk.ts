import { type JsonOptions, sendJson } from "./http";

/** Calls the disk API. `path` follows `/_disk/v1/`, as in "disks" or "home-bob/children". */
export function disk<T>(method: string, path: string, options?: JsonOptions): Promise<T> {
  return sendJson<T>(method, `disk/${path}`, options);
}
