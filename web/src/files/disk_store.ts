import { signal as observable } from "@preact/signals";
import { disk as callDisk, ownChanges, sharesSeen } from "../api/disk";
import { readDisk } from "../api/disk_reads";
import { ApiError, type JsonOptions, type Query, sendJson } from "../api/http";
import { session } from "../api/session";
import type * as Disk from "../generated/disk";
import { formatName, href, messageOf } from "../kit";
import { sleep } from "../kit/concurrency";
import { explained, explainedWithPath, rethrow, rethrowWithPath } from "./errors";
import { authorOf, personIn } from "./person";
import type { Batch, Failed, Item, Sight, Store, Transfer, Version, Where } from "./store";
import { t } from "./texts";

// The first page is small, so that it appears at once.
const FIRST_PAGE = 500;
const LATER_PAGES = 5000;
const OF_OVERVIEWS = ["links", "search", "trash"];
const OPERATIONS_MAX = 1000;
const QUERY_BYTES_MAX = 255;
const WAIT_SECONDS = 25;
const RELIST_MS = 3000;
const OWN_CHANGES_QUIET_MS = 300;

function itemOf(node: Disk.Node, path: string): Item {
  return {
    id: node.id,
    parent: node.parent ?? "",
    name: node.name,
    path,
    folder: node.kind === "folder",
    size: node.size ?? 0,
    modified: Math.round((node.mtime_ns ?? 0) / 1e6),
    revision: node.revision ?? "",
    marks: node.marks,
  };
}

export const entryItem = (entry: Disk.Entry) => itemOf(entry, entry.path);

/** The homes of colleagues that were opened with a reason since the page was loaded, by session. */
const inspected = observable<string[]>([]);

/** Says what a move between disks has left behind. */
export function remainderText({ count, path, status, code, message }: Disk.Remainder): string {
  return t("moveLeft", { count, path: formatName(path), reason: messageOf(explained(new ApiError(status, code, message))) });
}

/** The disk that the root user gets in place of a home. */
export const ROOT_DISK = "my-files";

export class DiskStore implements Store {
  readonly kind = "disk";
  readonly name: string;
  readonly writable: boolean;
  readonly managed: boolean;
  readonly role: Disk.Role;
  /** Present if it is a folder or file of another disk. */
  readonly share?: { node?: string; folder: boolean };
  /** Somebody has shared it with the user, who has not opened it since. */
  isNew: boolean;
  private readonly displayName = observable("");
  private afterOwnChange?: Sight;

  /** `mine` is whether it is shown as "My files". */
  constructor(
    private readonly listed: Disk.Disk,
    readonly mine: boolean,
  ) {
    const { name, role, title, shared, node, kind } = listed;
    this.isNew = !!listed.new;
    this.name = name;
    this.role = role;
    this.displayName.value = title ?? "";
    if (shared) this.share = { node, folder: kind === "folder" };
    this.writable = role !== "reader";
    this.managed = role === "manager";
  }

  get title() {
    if (this.mine) return t("myFiles");
    return this.displayName.value || (this.owner ? t("homeOf", { name: this.owner }) : this.name);
  }

  /** Whose home it is or is in; for a share of another disk, that disk. */
  get owner() {
    return personIn(this.listed, "owner") ?? this.listed.from_title ?? this.listed.from;
  }

  get mayLeave() {
    return !!this.listed.member && !this.mine && !session.value?.root;
  }

  /** The user can open it only as an administrator. */
  get administered() {
    const { member, personal } = this.listed;
    return member === false && (!!personal || !!session.value?.root || !!session.value?.may.list_users);
  }

  private get inspection() {
    return `${session.value?.arn} ${session.value?.expires} ${this.name}`;
  }

  /** A colleague's home, which the pages show only after inspect(). */
  get closed() {
    return this.administered && !!this.listed.personal && !inspected.value.includes(this.inspection);
  }

  async inspect(reason: string) {
    await this.call("POST", "inspection", { body: { reason } });
    inspected.value = [...inspected.value, this.inspection];
  }

  /** It changes no file, so it is none of `ownChanges`. After a failure the marks stay. */
  private async markSeen(node: string, up_to?: string) {
    const wasNew = this.isNew;
    if (!up_to && !wasNew) return;
    this.isNew = false;
    await sendJson("PUT", `disk/${this.name}/seen`, { query: { node, up_to } }).catch(() => undefined);
    if (wasNew) sharesSeen.value++;
  }

  async setTitle(title: string) {
    await this.call("PUT", "settings", { body: { title } });
    this.displayName.value = title;
  }

  href({ path, id }: Where) {
    return href(this.mine ? ["files"] : [this.share ? "shared" : "disks", this.name], id && path ? { folder: id } : { path });
  }

  call<T>(method: string, route: string, options?: JsonOptions): Promise<T> {
    return callDisk<T>(method, `${this.name}/${route}`, options).catch(rethrow);
  }

  /** A listing that shares its request with those of other disks. */
  read<T>(route: string, query: Query, signal: AbortSignal): Promise<T> {
    return readDisk<T>(`${this.name}/${route}`, query, signal).catch(rethrow);
  }

  async *pages<Page extends { next?: string }>(route: string, query: Query, signal: AbortSignal): AsyncGenerator<Page> {
    let page: string | undefined;
    do {
      const paged: Query = { ...query, page, limit: page ? LATER_PAGES : FIRST_PAGE };
      const body = await (OF_OVERVIEWS.includes(route)
        ? this.read<Page>(route, paged, signal)
        : this.call<Page>("GET", route, { query: paged, signal }));
      yield body;
      page = body.next;
    } while (page);
  }

  async *list({ id, path }: Where, signal: AbortSignal, marks?: true): AsyncGenerator<Batch & { unseen?: string }> {
    const query = id || !path ? { node: id ?? "root", marks } : { path, marks };
    for await (const page of this.pages<Disk.Operations["ListChildren"]["response"]>("children", query, signal)) {
      const folder = entryItem(page.folder);
      const items = page.entries.map(entryItem);
      yield { folder, items, more: !!page.next, unseen: page.unseen };
    }
  }

  private changes(cursor: string, wait: number, signal: AbortSignal, marks?: true) {
    return this.call<{ changes: Disk.Node[]; cursor: string }>("GET", "changes", { query: { cursor, wait, marks }, signal });
  }

  private async sight(signal: AbortSignal): Promise<Sight> {
    const changes = ownChanges.peek();
    return { changes, cursor: (await this.changes("now", 0, signal).catch(() => undefined))?.cursor };
  }

  /** What users have put into a folder themselves must not count as unseen. */
  private followOwnChanges(since: number, signal: AbortSignal) {
    const renew = async (count: number) => {
      await sleep(OWN_CHANGES_QUIET_MS, signal);
      if (count === ownChanges.peek()) this.afterOwnChange = await this.sight(signal);
    };
    return ownChanges.subscribe((count) => void (count !== since && renew(count).catch(() => undefined)));
  }

  async *watch(where: Where, signal: AbortSignal): AsyncGenerator<Batch> {
    const stop = this.followOwnChanges(ownChanges.peek(), signal);
    try {
      yield* this.follow(where, signal);
    } finally {
      stop();
    }
  }

  private async *follow(where: Where, signal: AbortSignal): AsyncGenerator<Batch> {
    // A policy that hides a part of the disk also refuses the feed. The folder is then listed again and again.
    const opened = await this.sight(signal);
    let { cursor } = opened;
    let folder!: Item;
    const unseen = new Set<string | undefined>();
    for await (const batch of this.list(where, signal, true)) {
      unseen.add(batch.unseen);
      folder = batch.folder!;
      for (const item of batch.items) item.seen = opened;
      yield batch;
    }
    while (!signal.aborted) {
      // A waiting request takes one of the browser's six connections to the server, so hidden tabs make none.
      if (document.hidden) {
        await sleep(500, signal);
        continue;
      }
      for (const upTo of unseen) void this.markSeen(folder.id, upTo);
      unseen.clear();
      if (!cursor) return await sleep(RELIST_MS, signal);
      try {
        const changes = ownChanges.peek();
        const page = await this.changes(cursor, WAIT_SECONDS, signal, true);
        if (await this.hasMoved(folder, page.changes, signal)) return;
        cursor = page.cursor;
        const latest = [...new Map(page.changes.map((node) => [node.id, node])).values()];
        const isHere = (node: Disk.Node) => node.parent === folder.id && !node.deleted;
        unseen.add(latest.filter((node) => isHere(node) && node.marks?.includes("new")).at(-1)?.content);
        yield {
          items: latest.filter(isHere).map((node) => ({
            ...itemOf(node, folder.path + node.name + (node.kind === "folder" ? "/" : "")),
            seen: { cursor, changes: Math.max(changes, this.afterOwnChange?.changes ?? 0) },
          })),
          removed: latest.filter((node) => !isHere(node)).map((node) => node.id),
          more: false,
        };
      } catch (error) {
        if (error instanceof ApiError && error.status >= 400 && error.status < 500) return;
        await sleep(2000, signal);
      }
    }
  }

  /** Whether the changes gave the folder another path. */
  private async hasMoved(folder: Item, changes: Disk.Node[], signal: AbortSignal): Promise<boolean> {
    if (!folder.path || !changes.some((node) => node.kind === "folder" && node.parent !== folder.id)) return false;
    return (await this.call<Disk.Entry>("GET", "node", { query: { node: folder.id }, signal })).path !== folder.path;
  }

  async *search(q: string, signal: AbortSignal): AsyncGenerator<Batch> {
    if (new Blob([q]).size > QUERY_BYTES_MAX) throw new Error(t("searchTooLong"));
    for await (const page of this.pages<{ entries: Disk.Entry[]; next?: string }>("search", { q, marks: true }, signal)) {
      yield { items: page.entries.map(entryItem), more: !!page.next };
    }
  }

  async *versions(file: Item, signal: AbortSignal): AsyncGenerator<Batch<Version>> {
    for await (const page of this.pages<{ versions: Disk.Version[]; next?: string }>("history", { node: file.id }, signal)) {
      const items = page.versions.map((one) => ({
        ...entryItem(one),
        id: one.revision ?? "",
        version: one.revision ?? "",
        modified: Date.parse(one.modified ?? ""),
        current: one.current,
        deleted: !!one.deleted,
        author: authorOf(one),
      }));
      yield { items, more: !!page.next };
    }
  }

  /** The items are deleted ones: `modified` is when they were deleted, and `revision` identifies the deletion. */
  async *trash(folder: { path?: string; deletion?: string }, signal: AbortSignal): AsyncGenerator<Batch> {
    for await (const page of this.pages<{ entries: Disk.TrashEntry[]; next?: string }>("trash", folder, signal)) {
      const items = page.entries.map((one) => ({
        ...entryItem(one),
        modified: Date.parse(one.deleted_at),
        revision: one.deletion,
        deletedBy: personIn(one, "deleted_by"),
      }));
      yield { items, more: !!page.next };
    }
  }

  /** For how long deleted and replaced files are kept. Only for managers. */
  settings(): Promise<Disk.Settings> {
    return this.call<Disk.Settings>("GET", "settings");
  }

  /** Returns the error of each operation, or undefined where it succeeded. */
  async run(operations: Disk.Operation[], options?: JsonOptions): Promise<unknown[]> {
    const errors: unknown[] = [];
    for (let first = 0; first < operations.length; first += OPERATIONS_MAX) {
      const body = { operations: operations.slice(first, first + OPERATIONS_MAX) };
      const { results } = await this.call<{ results: Partial<Disk.OperationError>[] }>("POST", "operations", {
        ...options,
        body,
      });
      results.forEach(({ error }, index) => {
        // A folder's restore names the item that stays in the trash.
        const operation = body.operations[index]!;
        const explain = operation.op === "restore" && operation.path.endsWith("/") ? explainedWithPath : explained;
        errors.push(error && explain(new ApiError(error.status, error.code, error.message)));
      });
    }
    return errors;
  }

  async runOne(operation: Disk.Operation): Promise<void> {
    const [error] = await this.run([operation]);
    if (error instanceof Error) throw error;
  }

  private async runFor(items: Item[], operation: (item: Item, index: number) => Disk.Operation): Promise<Failed[]> {
    return (await this.run(items.map(operation))).flatMap((error, index) => (error ? [{ item: items[index]!, error }] : []));
  }

  makeFolder(parent: Item, name: string) {
    return this.runOne({ op: "mkdir", parent: parent.id, name });
  }

  copy(from: Store, transfers: Transfer[], to: Item) {
    return this.runFor(
      transfers.map(({ item }) => item),
      (item, index) => ({ op: "copy", disk: from.name, node: item.id, parent: to.id, name: transfers[index]!.name }),
    );
  }

  async move(from: Store, transfers: Transfer[], to: Item) {
    const items = transfers.map(({ item }) => item);
    if (from.name === this.name) {
      return this.runFor(items, (item, index) => ({
        op: "move",
        node: item.id,
        if_revision: "*",
        parent: to.id,
        name: transfers[index]!.name,
      }));
    }
    const { remainder } = await this.moveFrom(from, items, to, false);
    if (remainder) throw new Error(remainderText(remainder));
    return [];
  }

  /** From another disk. The server finishes it, whatever becomes of the page. */
  moveFrom(from: Store, items: Item[], to: Item, preview: boolean, signal?: AbortSignal) {
    const body = { nodes: items.map(({ id }) => id), disk: this.name, parent: to.id, preview };
    type Reply = { plan?: Disk.MovePlan; remainder?: Disk.Remainder };
    return callDisk<Reply>("POST", `${from.name}/moves`, { body, signal }).catch(rethrowWithPath);
  }

  /** What somebody has added, changed or moved since the item was listed stays. */
  remove(items: Item[]) {
    return this.runFor(items, ({ id, folder, revision, seen }) => ({
      op: "delete",
      node: id,
      if_revision: revision,
      seen: [seen, this.afterOwnChange].find((sight) => seen && sight?.changes === ownChanges.peek())?.cursor,
      recursive: folder,
    }));
  }

  /** `items` come from trash(), or have an empty revision. */
  restore(items: Item[]) {
    return this.runFor(items, ({ id, path, revision }) => ({ op: "restore", path, node: id, deletion: revision || undefined }));
  }

  revert(file: Item, { version }: Version) {
    return this.runOne({ op: "revert", node: file.id, revision: version, if_revision: "*" });
  }
}

/** The user's disks, with their own first. */
export async function listDisks(root: boolean, signal?: AbortSignal): Promise<DiskStore[]> {
  const { disks } = await callDisk<{ disks: Disk.Disk[] }>("GET", "disks", { query: { marks: true }, signal });
  const stores = disks.map((one) => new DiskStore(one, one.home || (root && one.name === ROOT_DISK)));
  return stores.sort((a, b) => Number(b.mine) - Number(a.mine));
}

export async function createDisk(name: string, title?: string): Promise<Disk.Disk> {
  return callDisk<Disk.Disk>("POST", "disks", { body: { name, title } }).catch(rethrow);
}
