// S3 for everything but the content of objects, and presigned URLs for that content.
import { movedTo, s3Address } from "./addresses";
import { type Query, type Reply, type RequestOptions, errorIn, send, sendJson } from "./http";
import { parseXml } from "./xml";

function objectPath(bucket: string, key = ""): string {
  const segments = [bucket, ...(key ? key.split("/") : [])];
  // A browser resolves "." and ".." between slashes, and would name another object.
  const separator = segments.some((segment) => segment === "." || segment === "..") ? "%2F" : "/";
  return segments.map(encodeURIComponent).join(separator);
}

export interface S3Options extends RequestOptions {
  key?: string | undefined;
}

/** Calls S3; an empty `bucket` lists the buckets. The server adds Content-MD5. A body can have 16 MiB. */
export function s3(method: string, bucket: string, options: S3Options = {}): Promise<Reply> {
  return send(method, `s3/${objectPath(bucket, options.key)}`, options);
}

/** The same, returning the root element of the response. Throws the error that a copy or a completion reports after a 200. */
export async function s3Xml(method: string, bucket: string, options?: S3Options): Promise<Element> {
  const { status, text } = await s3(method, bucket, options);
  const root = parseXml(text);
  if (root.localName === "Error") throw errorIn(status, text);
  return root;
}

/** The value of `x-amz-copy-source`. */
export function copySource(bucket: string, key: string, versionId?: string): string {
  return `/${objectPath(bucket, key)}${versionId ? `?versionId=${encodeURIComponent(versionId)}` : ""}`;
}

export interface BucketUsage {
  bytes: number;
  objects: number;
  /** Of unfinished uploads, which `bytes` does not include. */
  uploadBytes: number;
  /** Of a public bucket: the path on the S3 port that a key is appended to. */
  publicPath: string | null;
}

/** What a bucket or disk stores, and whether it is public. Needs s3:ListBucket. */
export async function bucketUsage(bucket: string, signal?: AbortSignal): Promise<BucketUsage> {
  const { headers } = await s3("HEAD", bucket, { headers: { "x-gabion-usage": "true" }, signal });
  const count = (name: string) => Number(headers.get(`x-gabion-${name}`));
  const publicPath = headers.get("x-gabion-public-path");
  return { bytes: count("bytes"), objects: count("objects"), uploadBytes: count("upload-bytes"), publicPath };
}

export type Presign = {
  bucket: string;
  /** Such as `versionId`, `uploadId` and `partNumber`, or `x-amz-*` in place of such headers. For a zip, `node` or `path`. */
  query?: Query;
  /** The URL's lifetime: 15 minutes by default, and 12 hours at most. */
  seconds?: number;
} & (
  | {
      action: "download" | "preview";
      key: string;
      /** The file name, which decides the type of a preview. The default is the last segment of the key. */
      name?: string;
    }
  | { action: "upload"; key: string }
  | { action: "zip" | "pdf" }
);

const PRESIGN_BATCH = 200;

/** URLs, in the order of `requests`. Presign again for each retry: an expired URL looks like a network error. */
export async function presign(requests: Presign[], signal?: AbortSignal): Promise<string[]> {
  const urls: string[] = [];
  const at_guess = (await s3Address()) !== null;
  for (let first = 0; first < requests.length; first += PRESIGN_BATCH) {
    const batch = requests.slice(first, first + PRESIGN_BATCH);
    urls.push(...(await sendJson<{ urls: string[] }>("POST", "presign", { body: { requests: batch, at_guess }, signal })).urls);
  }
  return urls.map((url) => movedTo(location.origin, url));
}

export async function presignOne(request: Presign, signal?: AbortSignal): Promise<string> {
  return (await presign([request], signal))[0] ?? "";
}
