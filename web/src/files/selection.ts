import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import type { Item } from "./store";

/** "include" keeps a selection that has the item, as a context menu does. "cursor" selects nothing. */
type Gesture = "only" | "toggle" | "range" | "include" | "cursor";

/** The selection and the keyboard's cursor. Both are kept by id, so they survive sorting and updates. */
export function useSelection(items: Item[], subject: string) {
  const [state, setState] = useState<{ ids: Set<string>; cursor?: string; anchor?: string }>({ ids: new Set() });
  useLayoutEffect(() => setState({ ids: new Set() }), [subject]);
  const indexOf = (id?: string) => (id === undefined ? -1 : items.findIndex((item) => item.id === id));

  const choose = (index: number, gesture: Gesture) =>
    setState((before) => {
      const cursor = items[index]!.id;
      if (gesture === "cursor" || (gesture === "include" && before.ids.has(cursor))) return { ...before, cursor };
      if (gesture === "range") {
        const anchor = indexOf(before.anchor) < 0 ? index : indexOf(before.anchor);
        const range = items.slice(Math.min(anchor, index), Math.max(anchor, index) + 1);
        return { ids: new Set(range.map((item) => item.id)), cursor, anchor: items[anchor]!.id };
      }
      const ids = new Set(gesture === "toggle" ? before.ids : []);
      if (!ids.delete(cursor)) ids.add(cursor);
      return { ids, cursor, anchor: cursor };
    });

  return {
    selected: useMemo(() => (state.ids.size === 0 ? [] : items.filter((item) => state.ids.has(item.id))), [items, state.ids]),
    /** -1 if there is none. */
    cursor: useMemo(() => indexOf(state.cursor), [items, state.cursor]),
    has: (item: Item) => state.ids.has(item.id),
    choose,
    setAll: (all: boolean) => setState((before) => ({ ...before, ids: new Set(all ? items.map((item) => item.id) : []) })),
  };
}
