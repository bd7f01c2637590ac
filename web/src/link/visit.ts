// The visitor's API of the link whose page this is.
import { ApiError, encodeQuery, errorIn, type Query } from "../api/http";
import { hasCode } from "../files/errors";
import { type Batch, type Item, parentPath } from "../files/store";
import { toastError } from "../kit";
import { type Content, startDownload } from "../preview/content";
import { kindOf } from "../preview/kinds";
import type { Target } from "../upload/queue";
import { put, retrying } from "../upload/transfer";
import { t } from "./texts";

interface Shared {
  name: string;
  path: string;
  kind: "file" | "folder";
  mtime_ns?: number;
  size?: number;
  etag?: string;
}

export interface Info extends Shared {
  access: "view" | "download" | "upload";
  sender?: string;
  expires?: string;
  downloads_left?: number;
  files_left?: number;
  bytes_left?: number;
}

const KNOWN_ERRORS = [
  "WrongCode",
  "TooManyAttempts",
  "CodeNeeded",
  "NoSuchLink",
  "NoSuchFile",
  "DownloadLimitReached",
  "UploadLimitReached",
  "QuotaExceeded",
] as const;

const base = location.pathname.split("/", 3).join("/");

interface Unlocked {
  session: string;
  expires: string;
  byCode: boolean;
}

// Pages in buckets can have the same origin, and could read cookies and web storage. They cannot read the state of this page's
// history entries, which also survives a reload.
let unlocked = history.state as Unlocked | null;
if (unlocked && !(Date.parse(unlocked.expires) > Date.now())) unlocked = null;
let session = unlocked?.session;

const saveSession = () => history.replaceState(unlocked, "");
addEventListener("hashchange", saveSession);

const sessionHeader = () => (session ? { "X-Gabion-Link-Session": session } : undefined);

function rethrow(error: unknown): never {
  const code = KNOWN_ERRORS.find((known) => hasCode(error, known));
  throw code ? new ApiError((error as ApiError).status, code, t(code)) : error;
}

function address(route: string, query?: Query): string {
  const search = encodeQuery(query);
  return `${base}/${route}${search && "?"}${search}`;
}

const checked = async (response: Response) => (response.ok ? response : rethrow(errorIn(response.status, await response.text())));

async function call(url: string, init: Omit<RequestInit, "headers"> & { headers?: Record<string, string> } = {}) {
  return checked(await fetch(url, { ...init, headers: { ...init.headers, ...sessionHeader() } }));
}

export async function unlock(code?: string): Promise<void> {
  const response = await call(address("unlock"), { method: "POST", body: JSON.stringify({ code }) });
  unlocked = { ...((await response.json()) as Unlocked), byCode: code !== undefined };
  ({ session } = unlocked);
  saveSession();
}

/** Also starts a session if the link needs no code, so that the ranges of a file count as one download. */
export async function loadInfo(): Promise<Info | "locked" | "dead"> {
  try {
    const info = (await (await call(address("info"))).json()) as Info;
    if (!session) await unlock();
    return info;
  } catch (error) {
    if (hasCode(error, "CodeNeeded")) return "locked";
    if (hasCode(error, "NoSuchLink")) return "dead";
    throw error;
  }
}

export function itemOf({ name, path, kind, mtime_ns = 0, size = 0, etag = "" }: Shared): Item {
  const modified = Math.round(mtime_ns / 1e6);
  return { id: path, parent: parentPath(path), name, path, folder: kind === "folder", size, modified, revision: etag };
}

export async function* list(path: string, signal: AbortSignal): AsyncGenerator<Batch> {
  let page: string | undefined;
  do {
    const response = await call(address("list", { path, page }), { signal });
    const body = (await response.json()) as { folder: Shared; entries: Shared[]; next?: string };
    page = body.next;
    yield { folder: itemOf(body.folder), items: body.entries.map(itemOf), more: !!page };
  } while (page);
}

/** `downloaded` is called when the number of downloads left may have changed. */
export function contentOf({ access, downloads_left }: Info, downloaded: () => void): Content {
  // Elements and downloads cannot send the session in a header.
  const inline = ({ path }: Item) => address("content", { path: path || undefined, inline: true, session });
  const counted = () => void setTimeout(downloaded, 1000);
  const download = ({ path, folder }: Item) => {
    startDownload(address(folder ? "zip" : "content", { path: path || undefined, session }), () => toastError(t("refused")));
    counted();
  };
  return {
    url: (item) => Promise.resolve(inline(item)),
    fetch: (item, headers, signal) => call(inline(item), { headers, signal }),
    async rendition({ path, revision }, wanted, signal) {
      const url = address("thumbnail", { path: path || undefined, ...wanted, v: revision });
      // Without the session, the browser's cache also serves the next visit.
      const response = await (unlocked?.byCode || downloads_left !== undefined
        ? call(url, { signal })
        : fetch(url, { signal }).then(checked));
      return response.blob();
    },
    async pdfUrl({ path }, signal) {
      const url = address("pdf", { path: path || undefined, session });
      await (await call(url, { signal })).body?.cancel();
      return url;
    },
    shows: (item) => kindOf(item) !== "other",
    counted: downloads_left === undefined ? undefined : counted,
    download: access === "download" ? download : undefined,
  };
}

export const linkTarget: Target = {
  async send(upload, signal) {
    const url = () => address("upload", { name: upload.file.name });
    const onProgress = (bytes: number) => (upload.sent = bytes);
    const attempt = () => put({ url, body: upload.file, headers: sessionHeader(), onProgress, signal });
    await retrying([upload], signal, attempt).catch(async (error: unknown) => {
      // A refused upload can also end in a broken connection. Only an unreachable server pauses the queue.
      const isOffline = hasCode(error, "ConnectionFailed") && !(await fetch(address("info"), { signal }).catch(() => false));
      rethrow(isOffline ? new ApiError(0, "NetworkError", "The server cannot be reached.") : error);
    });
  },
};
