import { sendJson } from "./http";

/** Calls the admin API. `path` follows `/admin/v1/`, with names percent-encoded. */
export function admin<T>(method: string, path: string, body?: unknown, signal?: AbortSignal): Promise<T> {
  return sendJson<T>(method, `admin/${path}`, { body, signal });
}
