import { errorIn } from "../api/http";
import { explained } from "../files/errors";
import type { Item } from "../files/store";

export interface Rendition {
  size: 360 | 1600;
  page?: number;
}

/** Where the bytes of files come from: a signed-in user's store, or a link. */
export interface Content {
  /** For an element that shows the file. */
  url(item: Item, signal: AbortSignal): Promise<string>;
  /** For a script that reads it. */
  fetch(item: Item, headers: Record<string, string>, signal: AbortSignal): Promise<Response>;
  /** A JPEG that the server makes of the file. This and the next are absent for buckets. */
  rendition?: (item: Item, wanted: Rendition, signal: AbortSignal) => Promise<Blob>;
  /** Resolves when the server has converted an Office document. */
  pdfUrl?: (item: Item, signal: AbortSignal) => Promise<string>;
  /** Whether a preview may be tried. The default is yes. */
  shows?: (item: Item) => boolean;
  /** Present if a preview uses up one of a limited number of downloads. It is called when the user accepts that. */
  counted?: () => void;
  /** Absent if downloads are not offered. */
  download?: (item: Item) => unknown;
  /** The address of the page that edits the file, if there is one. */
  editor?: (item: Item) => string | undefined;
}

export interface Shown {
  item: Item;
  content: Content;
}

export async function succeeded(response: Response): Promise<Response> {
  if (!response.ok) throw explained(errorIn(response.status, await response.text()));
  return response;
}

/**
 * Starts a download without leaving the page, which would end the uploads. The frame only loads a document if the server
 * refuses, and then `refused` is called.
 */
export function startDownload(url: string, refused: () => void) {
  const frame = Object.assign(document.createElement("iframe"), { hidden: true, src: url });
  frame.addEventListener("load", () => {
    frame.remove();
    refused();
  });
  document.body.append(frame);
  setTimeout(() => frame.remove(), 600_000); // a download that has begun goes on without its frame
}
