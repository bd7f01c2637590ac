import type { Query } from "../api/http";
import { copySource, s3, s3Xml } from "../api/s3";
import { xmlAll, xmlText } from "../api/xml";
import { href } from "../kit";
import { inParallel } from "../kit/concurrency";
import { explained, failure, rethrow } from "./errors";
import { matcherFor } from "./search";
import {
  baseName,
  type Batch,
  type Failed,
  type Item,
  parentPath,
  type Store,
  type Transfer,
  type Version,
  type Where,
} from "./store";

const REQUESTS_AT_ONCE = 4;

// Listings are asked for with encoding-type=url, as XML cannot hold every character of a key.
const decoded = (from: Element, name: string) => decodeURIComponent(xmlText(from, name).replaceAll("+", " "));

function itemAt(path: string, object?: Element): Item {
  const field = (name: string) => (object ? xmlText(object, name) : "");
  return {
    id: path,
    parent: parentPath(path),
    name: baseName(path) || (path && "/"),
    path,
    folder: path === "" || path.endsWith("/"),
    size: Number(field("Size")),
    modified: Date.parse(field("LastModified")) || 0,
    revision: field("ETag"),
  };
}

const objectItem = (object: Element) => itemAt(decoded(object, "Key"), object);

/** Calls `job` for each value, and collects the failures. */
async function tryEach<T>(values: T[], itemOf: (value: T) => Item, job: (value: T) => Promise<void>): Promise<Failed[]> {
  const failed: Failed[] = [];
  await inParallel(values, REQUESTS_AT_ONCE, (value) =>
    job(value).catch((error: unknown) => failed.push({ item: itemOf(value), error: explained(error) })),
  );
  return failed;
}

/** A bucket whose keys are shown as folders. Operations on a folder take a request for each object below it. */
export class BucketStore implements Store {
  readonly kind = "bucket";
  readonly writable = true;
  readonly managed = false;
  readonly title: string;

  constructor(readonly name: string) {
    this.title = name;
  }

  href({ path }: Where) {
    return href(["buckets", this.name], { path });
  }

  private get(query: Query, signal?: AbortSignal) {
    return s3Xml("GET", this.name, { query: { ...query, "encoding-type": "url" }, signal }).catch(rethrow);
  }

  /** Without a delimiter, all objects below the prefix. */
  async *objects(prefix: string, signal?: AbortSignal, delimiter?: string): AsyncGenerator<Batch> {
    let token: string | undefined;
    do {
      const page = await this.get({ "list-type": 2, prefix, delimiter, "continuation-token": token }, signal);
      token = xmlText(page, "NextContinuationToken");
      const folders = xmlAll(page, "CommonPrefixes").map((one) => itemAt(decoded(one, "Prefix")));
      yield { items: [...folders, ...xmlAll(page, "Contents").map(objectItem)], more: !!token };
    } while (token);
  }

  async *list({ path }: Where, signal: AbortSignal): AsyncGenerator<Batch> {
    const folder = itemAt(path && path.replace(/\/?$/, "/"));
    for await (const { items, more } of this.objects(folder.path, signal, "/")) {
      yield { folder, items: items.filter((item) => item.path !== folder.path), more };
    }
  }

  watch(where: Where, signal: AbortSignal) {
    return this.list(where, signal);
  }

  async *search(text: string, signal: AbortSignal): AsyncGenerator<Batch> {
    const matches = matcherFor(text);
    for await (const { items, more } of this.objects("", signal)) {
      yield { items: items.filter(matches), more };
    }
  }

  async *versions(file: Item, signal: AbortSignal): AsyncGenerator<Batch<Version>> {
    for (let markers: Query = {}, more = true; more;) {
      const page = await this.get({ versions: "", prefix: file.path, ...markers }, signal);
      const items = [...page.children]
        .filter((one) => ["Version", "DeleteMarker"].includes(one.localName) && decoded(one, "Key") === file.path)
        .map((one) => ({
          ...objectItem(one),
          id: xmlText(one, "VersionId"),
          version: xmlText(one, "VersionId"),
          current: xmlText(one, "IsLatest") === "true",
          deleted: one.localName === "DeleteMarker",
        }));
      more = decoded(page, "NextKeyMarker") === file.path;
      markers = { "key-marker": file.path, "version-id-marker": xmlText(page, "NextVersionIdMarker") };
      yield { items, more };
    }
  }

  private async checkFree(prefix: string) {
    if (xmlAll(await this.get({ "list-type": 2, prefix, "max-keys": 1 }), "Contents").length > 0) throw failure("NameTaken");
  }

  async makeFolder(parent: Item, name: string) {
    const key = `${parent.path}${name}/`;
    await this.checkFree(key);
    await s3("PUT", this.name, { key, body: "" }).catch(rethrow);
  }

  /** Calls `job` for the item's object, or for each one below a folder. */
  private async forObjectsOf(item: Item, job: (object: Item) => Promise<unknown>) {
    if (!item.folder) return void (await job(item));
    for await (const { items } of this.objects(item.path)) await inParallel(items, REQUESTS_AT_ONCE, job);
  }

  /** An object that was replaced since it was listed stays. */
  private async removeObject({ path, revision }: Item) {
    await s3("DELETE", this.name, { key: path, headers: { "If-Match": revision } }).catch((error: unknown) => {
      throw explained(error, "StaleRevision");
    });
  }

  private transfer(from: Store, transfers: Transfer[], to: Item, removeSource: boolean) {
    const source = new BucketStore(from.name);
    const transferOne = async ({ item, name }: Transfer) => {
      const target = to.path + name + (item.folder ? "/" : "");
      if (item.folder && from.name === this.name && to.path.startsWith(item.path)) throw failure("MoveIntoItself");
      if (item.folder) await this.checkFree(target);
      await source.forObjectsOf(item, async (object) => {
        const headers = { "x-amz-copy-source": copySource(from.name, object.path), "If-None-Match": "*" };
        await s3Xml("PUT", this.name, { key: target + object.path.slice(item.path.length), headers });
        if (removeSource) await source.removeObject(object);
      });
    };
    return tryEach(transfers, ({ item }) => item, transferOne);
  }

  copy(from: Store, transfers: Transfer[], to: Item) {
    return this.transfer(from, transfers, to, false);
  }

  move(from: Store, transfers: Transfer[], to: Item) {
    return this.transfer(from, transfers, to, true);
  }

  remove(items: Item[]) {
    return tryEach(
      items,
      (item) => item,
      (item) => this.forObjectsOf(item, (object) => this.removeObject(object)),
    );
  }

  async revert({ path }: Item, { version }: Version) {
    await s3Xml("PUT", this.name, { key: path, headers: { "x-amz-copy-source": copySource(this.name, path, version) } }).catch(
      rethrow,
    );
  }
}

/** Disks are buckets too, and are among these. */
export async function listBuckets(signal?: AbortSignal): Promise<BucketStore[]> {
  const page = await s3Xml("GET", "", { signal }).catch(rethrow);
  return xmlAll(page, "Buckets/Bucket").map((one) => new BucketStore(xmlText(one, "Name")));
}
