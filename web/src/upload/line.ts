// Decides how many requests share the line. Proxies commonly end a request after 60 seconds. A part needs 42 of them at 1 Mbit/s,
// so it goes alone until the line has proved faster.

// Of the browser's six connections to the S3 port, two stay free for previews and downloads.
const REQUESTS_MAX = 4;
/** The bytes in flight should take at most this long. */
const TARGET_MS = 30_000;
const FIRST_BUDGET = 2 << 20;

let budget = FIRST_BUDGET;
let requests = 0;
let inFlight = 0;
const waiting: { bytes: number; start: () => void }[] = [];

function admit() {
  while (waiting[0] && (requests === 0 || (requests < REQUESTS_MAX && inFlight + waiting[0].bytes <= budget))) {
    const { bytes, start } = waiting.shift()!;
    requests++;
    inFlight += bytes;
    start();
  }
}

/** Runs `send` when the line has room for its bytes. After a failure, the line counts as slow again. */
export async function onLine<T>(bytes: number, send: () => Promise<T>): Promise<T> {
  await new Promise<void>((start) => {
    waiting.push({ bytes, start });
    admit();
  });
  const began = performance.now();
  try {
    const result = await send();
    // The line is at least as fast as this request was.
    budget = Math.max(FIRST_BUDGET, (bytes * TARGET_MS) / Math.max(1, performance.now() - began));
    return result;
  } catch (error) {
    budget = FIRST_BUDGET;
    throw error;
  } finally {
    requests--;
    inFlight -= bytes;
    admit();
  }
}
