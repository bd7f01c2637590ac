// Uploads a large file in parts, for members and visitors. The server's list of parts decides what is still missing.
import { hasCode } from "../files/errors";
import { formatBytes } from "../kit";
import { inParallel } from "../kit/concurrency";
import type { Upload } from "./queue";
import { t } from "./texts";
import { type Put, retrying } from "./transfer";
import { fingerprintOf, forget, remember, type Unfinished, unfinished } from "./unfinished";

/** The least that S3 allows. */
export const PART_BYTES = 5 << 20;
const FORMER_PART_BYTES = 8 << 20;
const PARTS_MAX = 10_000;
const OBJECT_BYTES_MAX = 5 * 2 ** 40;
const PARTS_AT_ONCE = 4;

/** The requests of one upload. Each is repeated after a failure that may pass. */
export interface PartsApi {
  /** Which of the earlier uploads of the same content go to the same place. */
  find(records: Unfinished[]): Promise<Unfinished | undefined> | Unfinished | undefined;
  /** Must not be aborted by a signal, as the upload's id would be lost. */
  begin(): Promise<Omit<Unfinished, "fingerprint">>;
  /** The ETags by part number. */
  list(record: Unfinished): Promise<Map<number, string>>;
  /** Returns the ETag. */
  send(record: Unfinished, number: number, part: Omit<Put, "url">): Promise<string>;
  complete(record: Unfinished, etags: string[]): Promise<unknown>;
}

export const partBytesFor = ({ size }: File, unit = PART_BYTES) => Math.ceil(size / PARTS_MAX / unit) * unit;

const begun = new WeakMap<Upload, Unfinished>();

export const continues = (upload: Upload, { key, uploadId }: Unfinished) =>
  upload.path === key || begun.get(upload)?.uploadId === uploadId;

/** Makes the `discard` of a Target. */
export const discardWith = (abort: (record: Unfinished) => Promise<unknown>) => async (upload: Upload) => {
  const record = begun.get(upload);
  begun.delete(upload);
  if (record) await abort(record);
};

/** Continues an earlier upload of the same file if the server still has it. */
async function open(upload: Upload, api: PartsApi) {
  const fingerprint = await fingerprintOf(upload.file);
  const earlier = begun.get(upload) ?? (await api.find(unfinished.value.filter((one) => one.fingerprint === fingerprint)));
  if (earlier) {
    begun.set(upload, earlier);
    try {
      return { record: earlier, parts: await api.list(earlier) };
    } catch (error) {
      if (!hasCode(error, "NoSuchUpload", "AccessDenied", "NotPermitted")) throw error;
      forget(earlier);
    }
  }
  const record = { ...(await api.begin()), fingerprint };
  remember(record);
  begun.set(upload, record);
  return { record, parts: new Map<number, string>() };
}

export async function sendParts(upload: Upload, api: PartsApi, signal: AbortSignal) {
  const { file } = upload;
  if (file.size > OBJECT_BYTES_MAX) throw new Error(t("tooLarge", { size: formatBytes(OBJECT_BYTES_MAX) }));
  const { record, parts } = await retrying([upload], signal, () => open(upload, api));
  const { partBytes = partBytesFor(file, FORMER_PART_BYTES) } = record;
  const numbers = Array.from({ length: Math.ceil(file.size / partBytes) }, (_, index) => index + 1);
  const partOf = (number: number) => file.slice((number - 1) * partBytes, number * partBytes);
  upload.sent = [...parts.keys()].reduce((sum, number) => sum + partOf(number).size, 0);

  const sendPart = async (number: number) => {
    let counted = 0;
    const onProgress = (bytes: number) => {
      upload.sent += bytes - counted;
      counted = bytes;
    };
    parts.set(
      number,
      await retrying([upload], signal, () => api.send(record, number, { body: partOf(number), onProgress, signal })),
    );
  };
  await inParallel(
    numbers.filter((number) => !parts.has(number)),
    PARTS_AT_ONCE,
    sendPart,
  );
  signal.throwIfAborted();
  const etags = numbers.map((number) => parts.get(number)!);
  await retrying([upload], signal, () => api.complete(record, etags));
  forget(record);
}
