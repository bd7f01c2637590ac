// Pictures that the server makes of files.
import { useEffect, useMemo } from "preact/hooks";
import { ApiError } from "../api/http";
import type { Item } from "../files/store";
import { sleep } from "../kit/concurrency";
import type { Content, Rendition } from "./content";

export const TILE_SIDE = 360;
export const SCREEN_SIDE = 1600;
const ATTEMPTS = 3;

/** Tries again while the server is busy. */
export async function fetchRendition(item: Item, content: Content, wanted: Rendition, signal: AbortSignal): Promise<Blob> {
  if (!content.rendition) throw new ApiError(404, "PreviewsUnavailable", "");
  for (let attempt = 1; ; attempt++) {
    try {
      return await content.rendition(item, wanted, signal);
    } catch (error) {
      if (attempt === ATTEMPTS || !(error instanceof ApiError) || error.status !== 503) throw error;
      await sleep(1000 * attempt, signal);
    }
  }
}

/** Valid while the component shows this blob. */
export function useBlobUrl(blob: Blob | undefined): string | undefined {
  const url = useMemo(() => blob && URL.createObjectURL(blob), [blob]);
  useEffect(() => (url ? () => URL.revokeObjectURL(url) : undefined), [url]);
  return url;
}
