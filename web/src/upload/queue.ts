// The uploads of this page, and which of them run.
import { signal } from "@preact/signals";
import { ownChanges } from "../api/disk";
import { hasCode } from "../files/errors";

/** What to do if the name is taken. */
export type Clash = "fail" | "replace" | "skip";

export interface Upload {
  readonly target: Target;
  /** Ends with "/" for an empty folder. Its target may choose a free name. */
  path: string;
  readonly file: File;
  /** Identifies it, also to the server, which then recognizes a repeated request. */
  readonly token: string;
  clash: Clash;
  state: "waiting" | "running" | "paused" | "failed" | "done" | "skipped" | "cancelled";
  sent: number;
  retrying?: boolean;
  error?: unknown;
}

/** Where uploads go. */
export interface Target {
  /** After a pause it is called again, and continues if it can. */
  send(upload: Upload, signal: AbortSignal): Promise<void>;
  /** Sends several small files in one request, and returns the error of each. */
  sendBatch?: (uploads: Upload[], signal: AbortSignal) => Promise<unknown[]>;
  /** Removes what a cancelled upload has left on the server. */
  discard?: (upload: Upload) => Promise<void>;
}

/** Thrown by a target that has the content of an upload already. */
export const ALREADY_THERE = new Error("already there");

const REQUESTS_AT_ONCE = 3;
// A browser reports only its own network as back, and not a server, a VPN or a router.
const RECONNECT_MS = 5000;
const BATCH = { fileBytes: 256 << 10, bytes: 2 << 20, files: 200 };

let uploads: Upload[] = [];
/** No upload before this index is waiting. */
let firstWaiting = 0;
/** An upload stays here until its requests have ended, also after a pause. */
const running = new Map<Upload, AbortController>();
let requests = 0;
/** Those that a lost connection has paused, and not the user. */
const interrupted = new Set<Upload>();
let reconnection: number | undefined;
let busy = false;
let timer: number | undefined;

/** For the page. It changes a few times a second at most. */
export const queue = signal({ uploads, offline: false });

/** Counts the times that the queue has run dry. */
export const drained = signal(0);

function publish() {
  clearTimeout(timer);
  timer = undefined;
  queue.value = { uploads, offline: interrupted.size > 0 };
}

/** To be called after changing an upload's progress. */
export function progressed() {
  timer ??= setTimeout(publish, 200);
}

const isUnfinished = ({ state }: Upload) => state === "waiting" || state === "running" || state === "paused";

const fitsBatch = ({ target, file }: Upload) => !!target.sendBatch && file.size <= BATCH.fileBytes;

function takeNext(): Upload[] {
  while (firstWaiting < uploads.length && uploads[firstWaiting]!.state !== "waiting") firstWaiting++;
  const taken: Upload[] = [];
  for (let index = firstWaiting, bytes = 0; index < uploads.length && bytes < BATCH.bytes; index++) {
    const upload = uploads[index]!;
    if (upload.state !== "waiting" || running.has(upload)) continue;
    if (!fitsBatch(upload)) return taken.length > 0 ? taken : [upload];
    if (taken.length === BATCH.files || upload.target !== (taken[0] ?? upload).target) break;
    taken.push(upload);
    bytes += upload.file.size;
  }
  return taken;
}

function discard(upload: Upload) {
  upload.target.discard?.(upload).catch(() => undefined); // the user can do nothing about it
}

const reconnect = () => resume([...interrupted]);

function interrupt() {
  const active = uploads.filter(({ state }) => state === "waiting" || state === "running");
  pause(active);
  for (const upload of active) interrupted.add(upload);
  clearTimeout(reconnection);
  reconnection = setTimeout(reconnect, RECONNECT_MS);
  publish();
}

function settle(upload: Upload, error: unknown, aborted: boolean) {
  running.delete(upload);
  upload.retrying = false;
  if (upload.state === "cancelled") discard(upload);
  else if (!error) Object.assign(upload, { state: "done", sent: upload.file.size });
  else if (upload.state !== "running") return;
  else if (aborted)
    upload.state = "waiting"; // another upload of its batch was stopped
  else if (error === ALREADY_THERE || (upload.clash === "skip" && hasCode(error, "NameTaken"))) upload.state = "skipped";
  else if (hasCode(error, "NetworkError")) interrupt();
  else Object.assign(upload, { state: "failed", error });
}

async function run(group: Upload[]) {
  const first = group[0]!;
  const abort = new AbortController();
  for (const upload of group) {
    upload.state = "running";
    running.set(upload, abort);
  }
  requests++;
  const sending = fitsBatch(first)
    ? first.target.sendBatch!(group, abort.signal)
    : first.target.send(first, abort.signal).then(() => [undefined]);
  const errors = await sending.catch((error: unknown) => group.map(() => error));
  requests--;
  ownChanges.value++;
  group.forEach((upload, index) => settle(upload, errors[index], abort.signal.aborted));
  if (abort.signal.aborted) firstWaiting = 0;
  pump();
}

function pump() {
  while (requests < REQUESTS_AT_ONCE) {
    const group = takeNext();
    if (group.length === 0) break;
    void run(group);
  }
  if (busy && requests === 0) drained.value++;
  busy = requests > 0;
  progressed();
}

const randomToken = () => [...crypto.getRandomValues(new Uint32Array(4))].map((word) => word.toString(36)).join("-");

export function enqueue(target: Target, files: { path: string; file: File; clash: Clash }[]) {
  const prefix = randomToken();
  const added = files.map((one, index): Upload => ({ ...one, target, token: `${prefix}-${index}`, state: "waiting", sent: 0 }));
  const kept = uploads.some(isUnfinished) ? uploads : uploads.filter(({ state }) => state === "failed");
  uploads = [...kept, ...added];
  firstWaiting = 0;
  pump();
  publish();
}

function stop(chosen: Upload[], state: "paused" | "cancelled") {
  for (const upload of chosen) {
    interrupted.delete(upload);
    if (!isUnfinished(upload) && !(upload.state === "failed" && state === "cancelled")) continue;
    if (state === "cancelled" && !running.has(upload)) discard(upload);
    upload.state = state;
    running.get(upload)?.abort();
  }
  uploads = uploads.filter((upload) => upload.state !== "cancelled");
  firstWaiting = 0;
  publish();
}

export const pause = (chosen: Upload[]) => stop(chosen, "paused");
export const cancel = (chosen: Upload[]) => stop(chosen, "cancelled");

/** Continues paused uploads, and tries failed ones again. */
export function resume(chosen: Upload[]) {
  for (const upload of chosen) {
    interrupted.delete(upload);
    if (upload.state === "paused" || upload.state === "failed") Object.assign(upload, { state: "waiting", error: undefined });
  }
  firstWaiting = 0;
  pump();
  publish();
}

/** Stops and forgets everything. What the server has received stays, so that a large upload can be continued. */
export function clear() {
  pause(uploads);
  uploads = [];
  publish();
}

/** How many uploads have not reached the server. */
export const unsentCount = () => queue.value.uploads.filter((one) => isUnfinished(one) || one.state === "failed").length;

/** Pauses everything, including what has failed. Returns the uploads that the user had not paused. */
export function suspend(): Upload[] {
  const suspended = uploads.filter((one) => ["waiting", "running", "failed"].includes(one.state) || interrupted.has(one));
  for (const upload of suspended) if (upload.state === "failed") upload.state = "paused";
  pause(suspended);
  return suspended;
}

addEventListener("online", reconnect);
addEventListener("beforeunload", (event) => uploads.some(isUnfinished) && event.preventDefault());
