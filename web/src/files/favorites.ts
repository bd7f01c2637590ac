// The user's favorites, as the server last reported them.
import { signal } from "@preact/signals";
import { Star, StarOff } from "lucide";
import type * as Disk from "../generated/disk";
import { type DiskStore, entryItem } from "./disk_store";
import type { Action } from "./list";
import type { Item, Store } from "./store";
import { t } from "./texts";

/** Node ids by store. Each page makes its own stores, so nothing outlives a session. */
const known = new WeakMap<Store, Set<string>>();
const changes = signal(0);

export const isFavorite = (store: Store, { id }: Item) => changes.value > 0 && !!known.get(store)?.has(id);

export async function loadFavorites(disk: DiskStore, abort = new AbortController().signal, marks?: true): Promise<Item[]> {
  const { entries } = await disk.read<Disk.Favorites>("favorites", { marks }, abort);
  known.set(disk, new Set(entries.map(({ id }) => id)));
  changes.value++;
  return entries.map(entryItem);
}

export function favoriteAction(disk: DiskStore, items: Item[], changed: () => void): Action {
  const marked = items.every((item) => isFavorite(disk, item));
  const run = async () => {
    try {
      for (const { id } of items) await disk.call(marked ? "DELETE" : "PUT", "favorites", { query: { node: id } });
    } finally {
      changed();
      await loadFavorites(disk);
    }
  };
  return { label: t(marked ? "removeFavorite" : "addFavorite"), icon: marked ? StarOff : Star, run };
}
