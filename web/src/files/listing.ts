// Collects the pages of a listing and keeps them sorted. The APIs list only by name, so the browser sorts.
import { useEffect, useMemo, useState } from "preact/hooks";
import { language } from "../i18n";
import { sleep } from "../kit/concurrency";
import type { Batch, Item } from "./store";

/** More rows would exceed the height that browsers allow an element. */
export const ITEMS_MAX = 200_000;

export interface Listing<T extends Item = Item> {
  /** Undefined until the first page has arrived. */
  items: T[] | undefined;
  folder: Item | undefined;
  /** "cut" if it stopped at ITEMS_MAX. */
  state: "loading" | "complete" | "cut";
  error: unknown;
  reload: () => void;
}

type Progress<T extends Item> = Omit<Listing<T>, "reload">;

const NOTHING = { items: undefined, folder: undefined, state: "loading", error: undefined } as const;

/** Reads `source` again when `inputs` change. With `endless`, also whenever it ends. */
export function useListing<T extends Item>(
  source: (signal: AbortSignal) => AsyncGenerator<Batch<T>>,
  inputs: unknown[],
  endless = false,
): Listing<T> {
  const subject = useMemo(() => ({}), inputs);
  const [round, setRound] = useState(0);
  const [shown, setShown] = useState<Progress<T> & { subject?: object }>(NOTHING);

  useEffect(() => {
    const abort = new AbortController();
    const show = (progress: Progress<T>) => {
      if (abort.signal.aborted) return;
      // During a reload the old items stay until the new ones are complete.
      const isReloading = (before: typeof shown) => before.subject === subject && before.items && before.state !== "loading";
      setShown((before) => (progress.state === "loading" && isReloading(before) ? before : { ...progress, subject }));
    };
    const read = async () => {
      const items = new Map<string, T>();
      let folder: Item | undefined;
      for await (const batch of source(abort.signal)) {
        const removed = batch.removed?.filter((id) => items.delete(id));
        if (removed?.length === 0 && batch.items.length === 0) continue;
        for (const item of batch.items) items.set(item.id, item);
        folder = batch.folder ?? folder;
        const cut = items.size > ITEMS_MAX;
        const state = cut ? "cut" : batch.more ? "loading" : "complete";
        show({ items: [...items.values()].slice(0, ITEMS_MAX), folder, state, error: undefined });
        if (cut || abort.signal.aborted) return false;
      }
      await sleep(200, abort.signal);
      return endless && !abort.signal.aborted;
    };
    const run = async () => {
      while (await read());
    };
    run().catch((error: unknown) => show({ ...NOTHING, state: "complete", error }));
    return () => abort.abort();
  }, [subject, round]);

  return { ...(shown.subject === subject ? shown : NOTHING), reload: () => setRound((before) => before + 1) };
}

export interface Order {
  by: "name" | "modified" | "size";
  descending: boolean;
}

/** Folders come first. Numbers in names are compared by value. */
export function useSorted(items: Item[] | undefined, { by, descending }: Order): Item[] {
  const collator = useMemo(() => new Intl.Collator(language.value, { numeric: true }), [language.value]);
  const last = useMemo(() => ({ sorted: [] as Item[] }), [collator]);
  const byName = useMemo(() => {
    // Starting from the last order lets the sort merge a page or an update instead of comparing everything again.
    const added = new Set(items);
    const kept = last.sorted.filter((item) => added.delete(item));
    return (last.sorted = [...kept, ...added].sort((a, b) => collator.compare(a.name, b.name)));
  }, [items, last]);
  return useMemo(() => {
    const sign = descending ? -1 : 1;
    const all = by !== "name" ? [...byName].sort((a, b) => sign * (a[by] - b[by])) : descending ? [...byName].reverse() : byName;
    return [...all.filter((item) => item.folder), ...all.filter((item) => !item.folder)];
  }, [byName, by, descending]);
}
