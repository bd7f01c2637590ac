// What the pages need from a disk or a bucket.
import type { Mark } from "../generated/disk";

/** How far the user has seen a disk: the feed's cursor, which includes this many of the tab's own changes. */
export interface Sight {
  cursor?: string;
  changes: number;
}

/** A file or folder. */
export interface Item {
  /** A disk's node id, or a bucket's key. */
  id: string;
  /** The id of its folder. */
  parent: string;
  name: string;
  /** From the top of the store. A folder's ends with "/", and the top's is empty. */
  path: string;
  folder: boolean;
  size: number;
  /** Milliseconds since 1970; 0 if unknown. */
  modified: number;
  /** Changes with the content: a disk's revision, or a bucket's ETag. */
  revision: string;
  /** When it came into a disk's listing. */
  seen?: Sight;
  /** The S3 version id of an earlier version. */
  version?: string;
  /** The title of its disk, in a list of several. */
  place?: string;
  deletedBy?: string;
  marks?: Mark[];
}

export interface Version extends Item {
  version: string;
  current: boolean;
  deleted: boolean;
  author?: string;
}

export interface Batch<T = Item> {
  items: T[];
  /** The folder that is listed. */
  folder?: Item;
  /** Ids of items that are gone. Only in updates. */
  removed?: string[];
  /** Whether the listing has further pages. */
  more: boolean;
}

/** A disk's folder is found by its id if there is one, so that its address outlives a rename. */
export interface Where {
  path: string;
  id?: string;
}

export interface Transfer {
  item: Item;
  /** The name at the destination. */
  name: string;
}

export interface Failed {
  item: Item;
  error: unknown;
}

export interface Store {
  readonly kind: "disk" | "bucket";
  readonly name: string;
  readonly title: string;
  /** Hints for the page. The server decides each request. */
  readonly writable: boolean;
  readonly managed: boolean;
  readonly share?: { folder: boolean };

  href(where: Where): string;
  list(where: Where, signal: AbortSignal): AsyncGenerator<Batch>;
  /** Like list. A disk then goes on with updates, and ends when the folder must be listed again. */
  watch(where: Where, signal: AbortSignal): AsyncGenerator<Batch>;
  search(text: string, signal: AbortSignal): AsyncGenerator<Batch>;
  versions(file: Item, signal: AbortSignal): AsyncGenerator<Batch<Version>>;

  // None of these replaces a file. `from` is a store of the same kind.
  makeFolder(parent: Item, name: string): Promise<void>;
  copy(from: Store, transfers: Transfer[], to: Item): Promise<Failed[]>;
  move(from: Store, transfers: Transfer[], to: Item): Promise<Failed[]>;
  remove(items: Item[]): Promise<Failed[]>;
  revert(file: Item, version: Version): Promise<void>;
}

/** The editor of a single shared file can only overwrite it. */
export const mayArrange = (store: Store) => store.writable && store.share?.folder !== false;

/** Whether macOS or Windows keeps the file for itself, and hides it from its user. */
export const isSystemFile = ({ name }: { name: string }) => /^(\._|\.DS_Store$|Thumbs\.db$)/i.test(name);

export const baseName = (path: string) => path.replace(/\/$/, "").split("/").at(-1) ?? "";

/** "a/b/" for both "a/b/c" and "a/b/c/". */
export const parentPath = (path: string) => path.slice(0, path.replace(/\/$/, "").lastIndexOf("/") + 1);

/** The paths of the folders above a path, from the top. */
export const ancestorsOf = (path: string): string[] => (path ? [...ancestorsOf(parentPath(path)), parentPath(path)] : []);

/** The length of a name without its extension. */
export function stemLength(name: string, folder: boolean): number {
  const dot = name.search(/(\.tar)?\.[^.\s]+$/);
  return folder || dot <= 0 ? name.length : dot;
}

/** The name itself if it is not taken, else one like "report (2).pdf". The result is added to `taken`. */
export function claimName(name: string, folder: boolean, taken: Set<string>): string {
  const stem = stemLength(name, folder);
  let free = name;
  for (let number = 2; taken.has(free); number++) free = `${name.slice(0, stem)} (${number})${name.slice(stem)}`;
  taken.add(free);
  return free;
}
