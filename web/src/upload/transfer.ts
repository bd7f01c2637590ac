// Sending bytes with progress, and repeating what fails on the way.
import { ApiError, errorIn } from "../api/http";
import { limiter, sleep } from "../kit/concurrency";
import { progressed, type Upload } from "./queue";
import { t } from "./texts";

const ATTEMPTS = 6;
const FIRST_DELAY_MS = 500;
const STALL_MS = 90_000;

// Of the browser's six connections to the S3 port, two stay free for previews and downloads.
const inTurn = limiter(4);

/** Browsers refuse to read a file that has changed since it was chosen. */
export function readBytes(blob: Blob): Promise<ArrayBuffer> {
  return blob.arrayBuffer().catch(() => Promise.reject(new Error(t("unreadable"))));
}

interface Put {
  /** Called when a connection is free, so that a presigned URL does not expire while it waits. */
  url: () => Promise<string> | string;
  body: Blob;
  headers?: Record<string, string>;
  onProgress: (bytes: number) => void;
  signal: AbortSignal;
}

function request(url: string, { body, headers = {}, onProgress, signal }: Put): Promise<XMLHttpRequest> {
  return new Promise((resolve) => {
    const xhr = new XMLHttpRequest(); // fetch does not report the progress of an upload
    const abort = () => xhr.abort();
    let stall = setTimeout(abort, STALL_MS);
    xhr.open("PUT", url);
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

/** Returns the ETag. */
export function put(options: Put): Promise<string> {
  const { signal, body } = options;
  return inTurn(async () => {
    signal.throwIfAborted();
    const url = await options.url();
    signal.throwIfAborted();
    const xhr = await request(url, options);
    if (xhr.status >= 200 && xhr.status < 300) return xhr.getResponseHeader("ETag") ?? "";
    options.onProgress(0);
    signal.throwIfAborted();
    if (xhr.status !== 0) throw errorIn(xhr.status, xhr.responseText);
    await readBytes(body.slice(0, 1));
    throw new ApiError(0, "ConnectionFailed", t("noConnection", { host: new URL(url, location.href).host }));
  });
}

export function isTransient(error: unknown): boolean {
  if (!(error instanceof ApiError)) return false;
  return [0, 408, 429, 500, 502, 503, 504].includes(error.status) || error.code === "RequestTimeout";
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
