// Uploads a large file in parts. The server's list of parts decides what is still missing.
import { presignOne, s3, s3Xml } from "../api/s3";
import { escapeXml, xmlAll, xmlText } from "../api/xml";
import { hasCode } from "../files/errors";
import { baseName } from "../files/store";
import { formatBytes } from "../kit";
import { inParallel } from "../kit/concurrency";
import type { Place } from "./folders";
import type { Upload } from "./queue";
import { t } from "./texts";
import { put, retrying } from "./transfer";
import { fingerprintOf, forget, remember, type Unfinished, unfinished } from "./unfinished";

export const PART_BYTES = 8 << 20;
const PARTS_MAX = 10_000;
const OBJECT_BYTES_MAX = 5 * 2 ** 40;
const PARTS_AT_ONCE = 4;

const begun = new WeakMap<Upload, Unfinished>();

export const continues = (upload: Upload, { key, uploadId }: Unfinished) =>
  upload.path === key || begun.get(upload)?.uploadId === uploadId;

export async function abortMultipart(record: Unfinished): Promise<void> {
  forget(record);
  await s3("DELETE", record.bucket, { key: record.key, query: { uploadId: record.uploadId } });
}

export async function discardParts(upload: Upload): Promise<void> {
  const record = begun.get(upload);
  if (record) await abortMultipart(record);
}

/** The ETags by part number. */
async function listParts({ bucket, key, uploadId }: Unfinished, signal: AbortSignal): Promise<Map<number, string>> {
  const parts = new Map<number, string>();
  for (let marker = "0"; ;) {
    const page = await s3Xml("GET", bucket, { key, query: { uploadId, "part-number-marker": marker }, signal });
    for (const part of xmlAll(page, "Part")) parts.set(Number(xmlText(part, "PartNumber")), xmlText(part, "ETag"));
    if (xmlText(page, "IsTruncated") !== "true") return parts;
    marker = xmlText(page, "NextPartNumberMarker");
  }
}

interface Destination {
  bucket: string;
  /** Of the object. */
  headers: Record<string, string>;
  /** Headers for the completion. */
  conditions: (place: Place) => Record<string, string>;
  /** Calls `use` with the file's present place, and again after a failure that may pass. */
  atPlace: <T>(use: (place: Place) => Promise<T>) => Promise<T>;
}

/** Continues an earlier upload of the same file if the server still has it. */
async function open(upload: Upload, { bucket, headers }: Destination, { key, parent }: Place, signal: AbortSignal) {
  const fingerprint = await fingerprintOf(upload.file);
  const isHere = (one: Unfinished) =>
    one.parent ? one.parent === parent && baseName(one.key) === baseName(key) : one.key === key;
  const earlier = unfinished.value.find((one) => one.bucket === bucket && isHere(one) && one.fingerprint === fingerprint);
  if (earlier) {
    begun.set(upload, earlier);
    try {
      return { record: earlier, parts: await listParts(earlier, signal) };
    } catch (error) {
      if (!hasCode(error, "NoSuchUpload", "AccessDenied")) throw error;
      forget(earlier);
    }
  }
  // Not aborted by the signal, as the upload's id would be lost.
  const uploadId = xmlText(await s3Xml("POST", bucket, { key, query: { uploads: "" }, headers }), "UploadId");
  const record = { bucket, isDisk: !!parent, parent, key, fingerprint, uploadId, replace: upload.clash === "replace" };
  remember(record);
  begun.set(upload, record);
  return { record, parts: new Map<number, string>() };
}

export async function sendParts(upload: Upload, to: Destination, signal: AbortSignal) {
  const { file } = upload;
  const { bucket } = to;
  if (file.size > OBJECT_BYTES_MAX) throw new Error(t("tooLarge", { size: formatBytes(OBJECT_BYTES_MAX) }));
  const partBytes = Math.ceil(file.size / PARTS_MAX / PART_BYTES) * PART_BYTES;
  const numbers = Array.from({ length: Math.ceil(file.size / partBytes) }, (_, index) => index + 1);
  const partOf = (number: number) => file.slice((number - 1) * partBytes, number * partBytes);

  const { record, parts } = await to.atPlace((place) => open(upload, to, place, signal));
  const { uploadId, key } = record;
  upload.sent = [...parts.keys()].reduce((sum, number) => sum + partOf(number).size, 0);

  const sendPart = async (partNumber: number) => {
    let counted = 0;
    const onProgress = (bytes: number) => {
      upload.sent += bytes - counted;
      counted = bytes;
    };
    const url = () => presignOne({ action: "upload", bucket, key, query: { uploadId, partNumber } }, signal);
    parts.set(partNumber, await retrying([upload], signal, () => put({ url, body: partOf(partNumber), onProgress, signal })));
  };
  await inParallel(
    numbers.filter((number) => !parts.has(number)),
    PARTS_AT_ONCE,
    sendPart,
  );

  signal.throwIfAborted();
  const listed = numbers.map((one) => `<Part><PartNumber>${one}</PartNumber><ETag>${escapeXml(parts.get(one)!)}</ETag></Part>`);
  const body = `<CompleteMultipartUpload>${listed.join("")}</CompleteMultipartUpload>`;
  await to.atPlace((place) => {
    const headers = { ...to.conditions(place), ...(place.key !== key && { "x-gabion-target": encodeURIComponent(place.key) }) };
    return s3Xml("POST", bucket, { key, query: { uploadId }, headers, body });
  });
  forget(record);
}
