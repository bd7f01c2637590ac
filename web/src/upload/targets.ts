// How files reach a bucket or a disk.
import { presignOne, s3 } from "../api/s3";
import { failure, rethrow } from "../files/errors";
import { baseName, parentPath } from "../files/store";
import type * as Disk from "../generated/disk";
import type { Folders, Place } from "./folders";
import { discardWith, PART_BYTES, sendParts } from "./multipart";
import type { Target, Upload } from "./queue";
import { abortMultipart, s3Parts } from "./s3_parts";
import { t } from "./texts";
import { isTransient, put, retrying, withProgress } from "./transfer";

export function base64Of(file: Blob): Promise<string> {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve((reader.result as string).split(",")[1] ?? "");
    reader.onerror = () => reject(new Error(t("unreadable")));
    reader.readAsDataURL(file.slice());
  });
}

const mtimeOf = (file: File) => Math.max(0, Math.round(file.lastModified)) * 1e6;

/** An empty folder needs none. */
async function operationFor(folders: Folders, { path, file, clash, token }: Upload): Promise<Disk.Operation | undefined> {
  if (path.endsWith("/")) return void (await folders.idOf(path));
  const parent = await folders.idOf(parentPath(path));
  const if_revision = clash === "replace" ? "*" : undefined;
  return { op: "put", parent, name: baseName(path), token, if_revision, data: await base64Of(file), mtime_ns: mtimeOf(file) };
}

async function sendBatch(folders: Folders, uploads: Upload[], signal: AbortSignal): Promise<unknown[]> {
  const errors = new Map<Upload, unknown>();
  const pending = new Set(uploads);
  const settle = (upload: Upload, error: unknown) => {
    errors.set(upload, error);
    if (!isTransient(error)) pending.delete(upload);
  };
  const attempt = async () => {
    const operations = new Map<Upload, Disk.Operation>();
    const prepare = (upload: Upload) =>
      operationFor(folders, upload).then(
        (operation) => (operation ? operations.set(upload, operation) : settle(upload, undefined)),
        (error: unknown) => settle(upload, error),
      );
    await Promise.all([...pending].map(prepare));
    const transport = withProgress(
      (fraction) => pending.forEach((one) => (one.sent = Math.floor(one.file.size * fraction))),
      signal,
    );
    const results = await folders.disk.run([...operations.values()], { signal, transport });
    [...operations.keys()].forEach((upload, index) => settle(upload, results[index]));
    if (pending.size > 0) throw [...errors.values()].find(isTransient);
  };
  await retrying(uploads, signal, attempt).catch((error: unknown) => pending.forEach((upload) => errors.set(upload, error)));
  return uploads.map((upload) => errors.get(upload));
}

async function send(bucket: string, folders: Folders | undefined, upload: Upload, signal: AbortSignal): Promise<void> {
  const { file, path, clash } = upload;
  const headers: Record<string, string> = {
    "Content-Type": file.type || "application/octet-stream",
    ...(folders && { "x-gabion-mtime": String(mtimeOf(file)) }),
  };
  const conditions = ({ parent }: Place) => ({
    ...(clash !== "replace" && !path.endsWith("/") && { "If-None-Match": "*" }),
    ...(parent && { "x-gabion-if-parent": parent }),
  });
  const at = <T>(use: (place: Place) => Promise<T>) => (folders ? folders.at(path, use) : use({ key: path }));
  const atPlace: typeof at = (use) => retrying([upload], signal, () => at(use));
  // Without this, a file that is to be skipped would be sent before the server refuses it.
  const isThere = ({ key }: Place) => s3("HEAD", bucket, { key, signal }).catch(() => false);
  if (clash === "skip" && (await atPlace(isThere))) throw failure("NameTaken");
  if (file.size > PART_BYTES) return sendParts(upload, s3Parts(upload, { bucket, headers, conditions, at }, signal), signal);
  const onProgress = (bytes: number) => (upload.sent = bytes);
  await atPlace((place) => {
    const url = () => presignOne({ action: "upload", bucket, key: place.key }, signal);
    return put({ url, body: file, headers: { ...headers, ...conditions(place) }, onProgress, signal });
  });
}

/** A disk has `folders`, and a bucket has none. */
export function targetFor(bucket: string, folders?: Folders): Target {
  return {
    send: (upload, signal) => send(bucket, folders, upload, signal).catch(rethrow),
    sendBatch: folders && ((uploads, signal) => sendBatch(folders, uploads, signal)),
    discard: discardWith(abortMultipart),
  };
}
