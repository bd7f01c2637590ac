// Requests to the console's routes, and the error that every API's failures become.

/** A failed request. `status` is 0 and `code` is "NetworkError" if no response arrived. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    readonly code: string,
    message: string,
    readonly reason?: string,
  ) {
    super(message);
  }
}

/** Query parameters. Undefined ones are left out; an empty text gives a subresource such as `?versioning=`. */
export type Query = Record<string, string | number | boolean | undefined>;

/** Takes the place of fetch. */
export type Transport = (
  url: string,
  init: { method: string; headers: Record<string, string>; body: string | Blob | null; signal: AbortSignal | null },
) => Promise<Response>;

export interface RequestOptions {
  transport?: Transport | undefined;
  query?: Query | undefined;
  headers?: Record<string, string> | undefined;
  body?: string | Blob | undefined;
  signal?: AbortSignal | undefined;
}

export interface Reply {
  status: number;
  headers: Headers;
  text: string;
}

// The half of a session that is not in the cookie. Unlike cookies, storage is not shared with other ports of the host.
const KEY_ITEM = "gabion.session-key";

export const sessionKey = () => localStorage.getItem(KEY_ITEM) ?? "none";

export function storeSessionKey(key: string | null): void {
  if (key === null) localStorage.removeItem(KEY_ITEM);
  else localStorage.setItem(KEY_ITEM, key);
}

let sessionEnded: () => void = () => undefined;

/** `listener` runs when the server has no session for a request, and when another tab signs in or out. */
export function onSessionChange(listener: () => void): void {
  sessionEnded = listener;
  addEventListener("storage", (event) => {
    if (event.key === KEY_ITEM) listener();
  });
}

let tenantRefused: () => void = () => undefined;

/** `listener` runs when a request is refused because the tenant is read-only or suspended. */
export function onTenantRefusal(listener: () => void): void {
  tenantRefused = listener;
}

export function encodeQuery(query: Query = {}): string {
  return Object.entries(query)
    .flatMap(([name, value]) => (value === undefined ? [] : [`${encodeURIComponent(name)}=${encodeURIComponent(value)}`]))
    .join("&");
}

/** The error in a response body: S3's or IAM's XML, or the JSON of the other APIs. */
export function errorIn(status: number, text: string): ApiError {
  let code: string | undefined, message: string | undefined, reason: string | undefined;
  if (text.trimStart().startsWith("<")) {
    const xml = new DOMParser().parseFromString(text, "application/xml");
    code = xml.querySelector("Error > Code")?.textContent ?? undefined;
    message = xml.querySelector("Error > Message")?.textContent ?? undefined;
  } else {
    try {
      ({ code, message, reason } = (JSON.parse(text) as { error: { code: string; message: string; reason?: string } }).error);
    } catch {
      // A response to HEAD has no body, and a proxy may send any.
    }
  }
  return new ApiError(status, code ?? `Http${status}`, message ?? `HTTP ${status}`, reason);
}

/** Sends a request to `/console/api/PATH`. Throws ApiError unless the status is 2xx, and AbortError if it was aborted. */
export async function send(method: string, path: string, options: RequestOptions = {}): Promise<Reply> {
  const query = encodeQuery(options.query);
  let reply: Reply;
  try {
    const response = await (options.transport ?? fetch)(`/console/api/${path}${query && "?"}${query}`, {
      method,
      headers: { ...options.headers, "X-Gabion-Console": sessionKey() },
      body: options.body ?? null,
      signal: options.signal ?? null,
    });
    reply = { status: response.status, headers: response.headers, text: await response.text() };
  } catch (error) {
    if (options.signal?.aborted) throw error;
    throw new ApiError(0, "NetworkError", "The server cannot be reached.");
  }
  if (reply.status < 300) return reply;
  if (reply.status === 401) sessionEnded();
  const error = errorIn(reply.status, reply.text);
  if (error.code === "AccountReadOnly" || error.code === "AccountProblem") tenantRefused();
  throw error;
}

export interface JsonOptions {
  transport?: Transport | undefined;
  query?: Query | undefined;
  body?: unknown;
  signal?: AbortSignal | undefined;
}

export async function sendJson<T>(method: string, path: string, { body, ...options }: JsonOptions = {}): Promise<T> {
  const content = body === undefined ? {} : { body: JSON.stringify(body), headers: { "Content-Type": "application/json" } };
  const { status, text } = await send(method, path, { ...options, ...content });
  const result = JSON.parse(text) as T & { error?: { code?: unknown } };
  // A slow call begins a response with status 200, and reports a later failure in its body.
  if (result.error?.code !== undefined) throw errorIn(status, text);
  return result;
}
