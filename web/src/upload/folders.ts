// The folders of a disk that one upload writes into. Each is known by its id, so the files follow it when it is moved.
import { DiskStore } from "../files/disk_store";
import { failure, hasCode } from "../files/errors";
import { baseName, parentPath } from "../files/store";
import type * as Disk from "../generated/disk";
import { formatHex } from "../kit";

const MOVES_FOLLOWED_MAX = 5;

/** Where a file belongs now. */
export interface Place {
  key: string;
  parent?: string;
}

/** Paths are those that the files would have had when the upload began. */
export class Folders {
  readonly disk: DiskStore;
  private readonly ids = new Map<string, Promise<string>>();
  /** The ids for new folders. A repeated request has the same one, and so makes no second folder. */
  private readonly drawn = new Map<string, string>();
  private batch?: { operations: Disk.Operation[]; errors: Promise<unknown[]> };

  constructor(name: string, top: { id: string; path: string }) {
    this.disk = new DiskStore({ name, role: "editor", home: false }, false);
    this.ids.set(top.path, Promise.resolve(top.id));
  }

  /** Creates the folder unless it exists. */
  idOf(folder: string): Promise<string> {
    let id = this.ids.get(folder);
    if (!id) {
      this.ids.set(folder, (id = this.create(folder)));
      id.catch(() => this.ids.delete(folder));
    }
    return id;
  }

  async placeOf(path: string): Promise<Place> {
    const parent = await this.idOf(parentPath(path));
    const folder = parent === "root" ? "" : (await this.find({ node: parent })).path;
    return { parent, key: folder + baseName(path) };
  }

  /** Calls `use` again if it finds that the folder has moved. */
  async at<T>(path: string, use: (place: Place) => Promise<T>): Promise<T> {
    for (let moves = 0; ; moves++) {
      try {
        return await use(await this.placeOf(path));
      } catch (error) {
        if (!hasCode(error, "ParentMoved") || moves === MOVES_FOLLOWED_MAX) throw error;
      }
    }
  }

  private find(query: { node: string } | { path: string }) {
    return this.disk.call<Disk.Entry>("GET", "node", { query });
  }

  private async create(folder: string): Promise<string> {
    const parent = await this.idOf(parentPath(folder));
    const node = this.drawn.get(folder) ?? formatHex(crypto.getRandomValues(new Uint8Array(16)));
    this.drawn.set(folder, node);
    const error = await this.runSoon({ op: "mkdir", parent, name: baseName(folder), node, token: node });
    if (!error) return node;
    if (!hasCode(error, "NameTaken", "AccessDenied", "QuotaExceeded", "FileLocked")) throw error as Error;
    return this.at(folder, async ({ key }) => {
      const found = await this.find({ path: key }).catch((other: unknown) => {
        throw hasCode(other, "NoSuchKey") ? error : other;
      });
      if (found.parent !== parent) throw failure("ParentMoved");
      if (found.kind !== "folder") throw failure("NotAFolder");
      return found.id;
    });
  }

  /** Folders that are needed at the same time share a request. Returns the operation's error. */
  private async runSoon(operation: Disk.Operation): Promise<unknown> {
    if (!this.batch) {
      const operations: Disk.Operation[] = [];
      const errors = Promise.resolve().then(() => {
        delete this.batch;
        return this.disk.run(operations);
      });
      this.batch = { operations, errors };
    }
    const index = this.batch.operations.push(operation) - 1;
    return (await this.batch.errors)[index];
  }
}
