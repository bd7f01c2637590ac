// Sending bytes with progress, and repeating what fails on the way.
import { ApiError, errorIn, type Transport } from "../api/http";
import { sleep } from "../kit/concurrency";
import { onLine } from "./line";
import { progressed, type Upload } from "./queue";
import { t } from "./texts";

const ATTEMPTS = 6;
const FIRST_DELAY_MS = 500;
const STALL_MS = 90_000;

/** Browsers refuse to read a file that has changed since it was chosen. */
export function readBytes(blob: Blob): Promise<ArrayBuffer> {
  return blob.arrayBuffer().catch(() => Promise.reject(new Error(t("unreadable"))));
}

export interface Put {
  /** Called when a connection is free, so that a presigned URL does not expire while it waits. */
  url: () => Promise<string> | string;
  body: Blob;
  headers?: Record<string, string>;
  onProgress: (bytes: number) => void;
  signal: AbortSignal;
}

function request(
  method: string,
  url: string,
  { body, headers = {}, onProgress, signal }: Omit<Put, "url">,
): Promise<XMLHttpRequest> {
  return new Promise((resolve) => {
    const xhr = new XMLHttpRequest(); // fetch does not report the progress of an upload
    const abort = () => xhr.abort();
    let stall = setTimeout(abort, STALL_MS);
    xhr.open(method, url);
    for (const [name, value] of Object.entries(headers)) xhr.setRequestHeader(name, value);
    xhr.upload.onprogress = ({ loaded }) => {
      clearTimeout(stall);
      stall = setTimeout(abort, STALL_MS);
      onProgress(loaded);
      progressed();
    };
    xhr.onloadend = () => {
      clearTimeout(stall);
      signal.removeEventListener("abort", abort);
      resolve(xhr);
    };
    signal.addEventListener("abort", abort);
    xhr.send(body);
  });
}

/** For a call of an API that carries files. `onProgress` gets the fraction that is sent. */
export const withProgress =
  (onProgress: (fraction: number) => void, signal: AbortSignal): Transport =>
  (url, { method, headers, body: content }) => {
    const body = new Blob([content ?? ""]);
    return onLine(body.size, async () => {
      signal.throwIfAborted();
      const xhr = await request(method, url, { body, headers, signal, onProgress: (bytes) => onProgress(bytes / body.size) });
      if (xhr.status === 0) throw new Error("no response");
      return new Response(xhr.responseText, { status: xhr.status });
    });
  };

export function put(options: Put): Promise<XMLHttpRequest> {
  const { signal, body } = options;
  return onLine(body.size, async () => {
    signal.throwIfAborted();
    const url = await options.url();
    signal.throwIfAborted();
    const xhr = await request("PUT", url, options);
    if (xhr.status >= 200 && xhr.status < 300) return xhr;
    options.onProgress(0);
    signal.throwIfAborted();
    if (xhr.status !== 0) throw errorIn(xhr.status, xhr.responseText);
    await readBytes(body.slice(0, 1));
    throw new ApiError(0, "ConnectionFailed", t("noConnection", { host: new URL(url, location.href).host }));
  });
}

export function isTransient(error: unknown): boolean {
  if (!(error instanceof ApiError)) return false;
  return [0, 408, 429, 500, 502, 503, 504, 524].includes(error.status) || error.code === "RequestTimeout";
}

/** Tries `attempt` for about 15 seconds. */
export async function retrying<T>(uploads: Upload[], signal: AbortSignal, attempt: () => Promise<T>): Promise<T> {
  const mark = (value: boolean) => {
    for (const upload of uploads) upload.retrying = value;
    progressed();
  };
  for (let round = 1; ; round++) {
    try {
      const result = await attempt();
      if (round > 1) mark(false);
      return result;
    } catch (error) {
      if (round === ATTEMPTS || !isTransient(error)) throw error;
    }
    mark(true);
    await sleep(FIRST_DELAY_MS * 2 ** (round - 1) * (0.75 + Math.random() / 2), signal);
    signal.throwIfAborted();
  }
}
