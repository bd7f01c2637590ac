// The multipart uploads of a signed-in user.
import { presignOne, s3, s3Xml } from "../api/s3";
import { escapeXml, xmlAll, xmlText } from "../api/xml";
import { baseName } from "../files/store";
import type { Place } from "./folders";
import { partBytesFor, type PartsApi } from "./multipart";
import type { Upload } from "./queue";
import { put } from "./transfer";
import { forget, type Unfinished } from "./unfinished";

export async function abortMultipart(record: Unfinished): Promise<void> {
  forget(record);
  await s3("DELETE", record.bucket, { key: record.key, query: { uploadId: record.uploadId } });
}

interface Destination {
  bucket: string;
  /** Of the object. */
  headers: Record<string, string>;
  /** Headers for the completion. */
  conditions: (place: Place) => Record<string, string>;
  /** Calls `use` with the file's present place. */
  at: <T>(use: (place: Place) => Promise<T>) => Promise<T>;
}

export const s3Parts = (upload: Upload, { bucket, headers, conditions, at }: Destination, signal: AbortSignal): PartsApi => ({
  async find(records) {
    if (records.length === 0) return undefined;
    const { key, parent } = await at((place) => Promise.resolve(place));
    const isHere = (one: Unfinished) =>
      one.parent ? one.parent === parent && baseName(one.key) === baseName(key) : one.key === key;
    return records.find((one) => one.bucket === bucket && isHere(one));
  },
  begin: () =>
    at(async ({ key, parent }) => {
      const sized = { ...headers, "x-gabion-size": String(upload.file.size) };
      const uploadId = xmlText(await s3Xml("POST", bucket, { key, query: { uploads: "" }, headers: sized }), "UploadId");
      return {
        bucket,
        isDisk: !!parent,
        parent,
        key,
        uploadId,
        replace: upload.clash === "replace",
        partBytes: partBytesFor(upload.file),
      };
    }),
  async list({ key, uploadId }) {
    const parts = new Map<number, string>();
    for (let marker = "0"; ;) {
      const page = await s3Xml("GET", bucket, { key, query: { uploadId, "part-number-marker": marker }, signal });
      for (const part of xmlAll(page, "Part")) parts.set(Number(xmlText(part, "PartNumber")), xmlText(part, "ETag"));
      if (xmlText(page, "IsTruncated") !== "true") return parts;
      marker = xmlText(page, "NextPartNumberMarker");
    }
  },
  async send({ key, uploadId }, partNumber, part) {
    const url = () => presignOne({ action: "upload", bucket, key, query: { uploadId, partNumber } }, signal);
    return (await put({ ...part, url })).getResponseHeader("ETag") ?? "";
  },
  complete({ key, uploadId }, etags) {
    const listed = etags.map(
      (etag, index) => `<Part><PartNumber>${index + 1}</PartNumber><ETag>${escapeXml(etag)}</ETag></Part>`,
    );
    const body = `<CompleteMultipartUpload>${listed.join("")}</CompleteMultipartUpload>`;
    return at((place) => {
      const target = place.key !== key && { "x-gabion-target": encodeURIComponent(place.key) };
      return s3Xml("POST", bucket, { key, query: { uploadId }, headers: { ...conditions(place), ...target }, body });
    });
  },
});
