import { encodeQuery, sessionKey } from "../api/http";
import { presignOne } from "../api/s3";
import { messageOf, toastError } from "../kit";
import { type Content, startDownload, succeeded } from "../preview/content";
import { hasCode } from "./errors";
import type { Item, Store } from "./store";
import { t } from "./texts";
import { planZips } from "./zip_selection";

// Long enough to watch a film, whose player keeps asking for ranges.
const PREVIEW_SECONDS = 6 * 3600;

async function fetchContent(url: string, headers: Record<string, string>, signal: AbortSignal): Promise<Response> {
  const response = await fetch(url, { headers, signal }).catch((error: unknown) => {
    throw signal.aborted ? error : new Error(t("s3Unreachable", { host: new URL(url).host }));
  });
  return succeeded(response);
}

/** The frame of a download does not reveal why it failed, so the request is repeated. */
async function reportRefusal(url: string) {
  const abort = new AbortController();
  const reason = await fetchContent(url, {}, abort.signal).then(() => t("tryAgain"), messageOf);
  abort.abort();
  toastError(t("downloadRefused", { reason }));
}

const start = (url: string) => startDownload(url, () => void reportRefusal(url));

function previewsOf(disk: string): Pick<Content, "rendition" | "pdfUrl"> {
  const fileOf = ({ id, path, version }: Item) => (version ? { path, revision: version } : { node: id });
  return {
    async rendition(item, wanted, signal) {
      // A disk that was put back to an earlier state uses its revisions again.
      const query = encodeQuery({ ...fileOf(item), ...wanted, v: `${item.revision}-${item.size}-${item.modified}` });
      const headers = { "X-Gabion-Console": sessionKey() };
      return (
        await succeeded(await fetch(`/console/api/disk/${encodeURIComponent(disk)}/thumbnail?${query}`, { headers, signal }))
      ).blob();
    },
    async pdfUrl(item, signal) {
      const url = await presignOne({ action: "pdf", bucket: disk, query: fileOf(item), seconds: PREVIEW_SECONDS }, signal);
      await (await fetchContent(url, {}, signal)).body?.cancel();
      return url;
    },
  };
}

export function contentOf({ name: bucket, kind }: Store): Content & Required<Pick<Content, "download">> {
  const address = (action: "download" | "preview", item: Item, signal?: AbortSignal) => {
    const seconds = action === "preview" ? PREVIEW_SECONDS : undefined;
    return presignOne({ action, bucket, key: item.path, query: { versionId: item.version }, seconds }, signal);
  };
  return {
    ...(kind === "disk" && previewsOf(bucket)),
    url: (item, signal) => address("preview", item, signal),
    fetch: async (item, headers, signal) => fetchContent(await address("download", item, signal), headers, signal),
    download: async (item) => start(await address("download", item)),
  };
}

/** The browser makes one zip of it. What is too large for that comes from the server, which may need several. */
async function downloadSelection(store: Store, items: Item[]) {
  try {
    await (await import("./zip")).downloadZipOf(store, items, contentOf(store));
  } catch (error) {
    if (store.kind !== "disk" || !hasCode(error, "ZipTooLarge")) throw error;
    for (const { parent, only } of planZips(items))
      start(await presignOne({ action: "zip", bucket: store.name, query: { node: parent, only } }));
  }
}

/** One file as it is, and anything else as a zip. */
export async function download(store: Store, items: Item[]): Promise<void> {
  const only = items.length === 1 ? items[0] : undefined;
  if (only && !only.folder) await contentOf(store).download(only);
  else if (only && store.kind === "disk")
    start(await presignOne({ action: "zip", bucket: store.name, query: { node: only.id } }));
  else await downloadSelection(store, items);
}
