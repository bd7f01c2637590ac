// How files reach a bucket or a disk.
import { presignOne, s3 } from "../api/s3";
import { DiskStore } from "../files/disk_store";
import { failure, hasCode, rethrow } from "../files/errors";
import type * as Disk from "../generated/disk";
import { discardParts, PART_BYTES, sendParts } from "./multipart";
import type { Target, Upload } from "./queue";
import { t } from "./texts";
import { isTransient, put, retrying } from "./transfer";

export function base64Of(file: Blob): Promise<string> {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve((reader.result as string).split(",")[1] ?? "");
    reader.onerror = () => reject(new Error(t("unreadable")));
    reader.readAsDataURL(file.slice());
  });
}

const mtimeOf = (file: File) => Math.max(0, Math.round(file.lastModified)) * 1e6;

async function operationFor({ path, file, clash, token }: Upload): Promise<Disk.Operation> {
  if (path.endsWith("/")) return { op: "mkdir", path, token };
  const if_revision = clash === "replace" ? "*" : undefined;
  return { op: "put", path, token, if_revision, data: await base64Of(file), mtime_ns: mtimeOf(file) };
}

async function sendBatch(disk: string, uploads: Upload[], signal: AbortSignal): Promise<unknown[]> {
  const store = new DiskStore({ name: disk, role: "editor", home: false }, false);
  const errors = new Map<Upload, unknown>();
  const pending = new Map<Upload, Disk.Operation>();
  await Promise.all(
    uploads.map((upload) =>
      operationFor(upload).then(
        (operation) => pending.set(upload, operation),
        (error: unknown) => errors.set(upload, error),
      ),
    ),
  );
  const attempt = async () => {
    const sent = [...pending.keys()];
    const results = await store.run([...pending.values()], signal);
    sent.forEach((upload, index) => {
      const exists = upload.path.endsWith("/") && hasCode(results[index], "NameTaken");
      errors.set(upload, exists ? undefined : results[index]);
      if (!isTransient(results[index])) pending.delete(upload);
    });
    if (pending.size > 0) throw results.find(isTransient);
  };
  await retrying(uploads, signal, attempt).catch((error: unknown) => pending.forEach((_, upload) => errors.set(upload, error)));
  return uploads.map((upload) => errors.get(upload));
}

async function send(bucket: string, isDisk: boolean, upload: Upload, signal: AbortSignal): Promise<void> {
  const { file, path: key, clash } = upload;
  const headers: Record<string, string> = {
    "Content-Type": file.type || "application/octet-stream",
    ...(isDisk && { "x-gabion-mtime": String(mtimeOf(file)) }),
  };
  const conditions: Record<string, string> = clash === "replace" || key.endsWith("/") ? {} : { "If-None-Match": "*" };
  // Without this, a file that is to be skipped would be sent before the server refuses it.
  if (clash === "skip" && (await s3("HEAD", bucket, { key, signal }).catch(() => false))) throw failure("NameTaken");
  if (file.size > PART_BYTES) return sendParts(upload, { bucket, isDisk, headers }, conditions, signal);
  const url = () => presignOne({ action: "upload", bucket, key }, signal);
  const onProgress = (bytes: number) => (upload.sent = bytes);
  await retrying([upload], signal, () => put({ url, body: file, headers: { ...headers, ...conditions }, onProgress, signal }));
}

/** A write by path would revive a deleted folder of that name, with its trash. The uploads report any failure. */
export async function makeFolders(disk: string, paths: string[]) {
  const store = new DiskStore({ name: disk, role: "editor", home: false }, false);
  if (paths.length > 0) await store.run(paths.map((path) => ({ op: "mkdir", path }))).catch(() => undefined);
}

export function targetFor(bucket: string, isDisk: boolean): Target {
  return {
    send: (upload, signal) => send(bucket, isDisk, upload, signal).catch(rethrow),
    sendBatch: isDisk ? (uploads, signal) => sendBatch(bucket, uploads, signal) : undefined,
    discard: discardParts,
  };
}
