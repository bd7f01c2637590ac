// Listings of the disk API. Those that a page starts together, with one signal, share a request.
import { disk } from "./disk";
import { encodeQuery, errorIn, type Query, sendJson } from "./http";

const READS_MAX = 200;

interface Read {
  target: string;
  resolve: (body: unknown) => void;
  reject: (error: unknown) => void;
}

const waiting = new Map<AbortSignal, Read[]>();

async function sendAll(reads: Read[], signal: AbortSignal) {
  // The server may answer only the first ones.
  while (reads.length > 1) {
    const targets = reads.slice(0, READS_MAX).map(({ target }) => target);
    const reply = await sendJson<{ results: { status: number; body: unknown }[] }>("POST", "disk-reads", {
      body: { targets },
      signal,
    });
    for (const { status, body } of reply.results) {
      const { resolve, reject } = reads.shift()!;
      if (status === 200) resolve(body);
      else reject(errorIn(status, JSON.stringify(body)));
    }
  }
  reads[0]?.resolve(disk("GET", reads[0].target, { signal }));
}

/** `path` is like "team/trash". gateway/console/disk_reads.cc lists the routes. */
export function readDisk<T>(path: string, query: Query, signal: AbortSignal): Promise<T> {
  const reads = waiting.get(signal) ?? [];
  if (reads.length === 0) {
    waiting.set(signal, reads);
    setTimeout(() => {
      waiting.delete(signal);
      sendAll(reads, signal).catch((error: unknown) => reads.forEach(({ reject }) => reject(error)));
    });
  }
  const target = [path, encodeQuery(query)].filter(Boolean).join("?");
  return new Promise((resolve, reject) => reads.push({ target, resolve: resolve as Read["resolve"], reject }));
}
