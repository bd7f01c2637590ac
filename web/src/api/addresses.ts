// The server's addresses as this browser reaches them. Unless the operator has set one, published ports and proxies hide them
// from the server.
import { sendJson } from "./http";
import { server } from "./session";

const PROBE_MS = 3000;

/** A URL that the server has made for the page's own address, moved to `origin`. Any other URL stays as it is. */
export function movedTo(origin: string, url: string): string {
  const { s3_guess, s3_url } = server.value!;
  return s3_guess && url.startsWith(`${s3_url}/`) ? origin + url.slice(s3_url.length) : url;
}

let probed: Promise<boolean> | undefined;

async function probe(): Promise<boolean> {
  const { urls } = await sendJson<{ urls: string[] }>("POST", "presign", {
    body: { requests: [{ action: "probe" }], at_guess: true },
  });
  return fetch(urls[0]!, { signal: AbortSignal.timeout(PROBE_MS) })
    .then(async (response) => (await response.text()) === "gabion")
    .catch(() => false);
}

/** The address of the S3 port: the operator's setting, or the server's guess if this cluster answers there, or else null. */
export async function s3Address(): Promise<string | null> {
  const { s3_guess, s3_url } = server.value!;
  if (!s3_guess) return s3_url;
  if (s3_url !== location.origin) return null; // a proxy hides the name or the scheme on which the guess rests
  probed ??= probe().catch((error: unknown) => {
    probed = undefined;
    throw error;
  });
  return (await probed) ? s3_guess : null;
}
