import { formatName, messageOf, toast, toastError } from "../kit";
import type { Failed, Item } from "./store";
import { t } from "./texts";

/** The name of one item, or the number of several. */
export const describe = (items: Item[]) =>
  items.length === 1 ? `“${formatName(items[0]!.name)}”` : t("itemCount", { count: items.length });

/** Says how many of several things failed, and why the first did. */
export function reportFailures(count: number, name: string, error: unknown) {
  const first = t("failedOne", { name: formatName(name), reason: messageOf(error) });
  toastError(count === 1 ? first : t("failedMany", { count, first }));
}

/** Tells the user how an operation on `items` went. `undo` gets those for which it succeeded. */
export function report(
  success: "moved" | "copied" | "trashed" | "deleted" | "restored",
  items: Item[],
  failed: Failed[],
  undo?: (items: Item[]) => unknown,
) {
  const left = new Set(failed.map(({ item }) => item));
  const done = items.filter((item) => !left.has(item));
  if (done.length > 0) toast(t(success, { what: describe(done) }), undo && { label: t("undo"), run: () => undo(done) });
  if (failed[0]) reportFailures(failed.length, failed[0].item.name, failed[0].error);
}
