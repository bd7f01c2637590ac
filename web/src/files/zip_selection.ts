import { toast } from "../kit";
import type { Item } from "./store";
import { t } from "./texts";

// Proxies commonly accept a URL of 8 KB, which also has a path and a signature.
const NAMES_LENGTH_MAX = 4500;

/** The zips in which the server can send a selection: each is of one folder, and `only` names its children. */
export function planZips(items: Item[]): { parent: string; only: string }[] {
  const zips: { parent: string; only: string }[] = [];
  const open = new Map<string, (typeof zips)[number]>();
  for (const { parent, name } of items) {
    const zip = open.get(parent);
    if (zip && encodeURIComponent(`${zip.only}/${name}`).length <= NAMES_LENGTH_MAX) zip.only += `/${name}`;
    else {
      zips.push({ parent, only: name });
      open.set(parent, zips.at(-1)!);
    }
  }
  if (zips.length > 1) toast(t("severalZips", { count: zips.length }));
  return zips;
}
