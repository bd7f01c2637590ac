// An address works for everybody who may open its file or folder, although each may reach that through another disk or share.
// `folder` or `path` say what the page lists. `disk` and `node` are what somebody else needs to find the same place.
import { useEffect } from "preact/hooks";
import type * as Disk from "../generated/disk";
import { href, navigate, route, useLoad } from "../kit";
import { currentRoute } from "../kit/router";
import { type DiskStore, entryItem } from "./disk_store";
import { hasCode } from "./errors";
import { type Item, parentPath } from "./store";

const wholeDiskOf = (name: string) => name.replace(/^(.*)--(.*-)?[0-9a-f]{8}$/, "$1");

export function addressOf(disk: DiskStore, item: Item): string {
  const folder = item.folder ? item : { id: item.parent, path: parentPath(item.path) };
  const query = {
    folder: folder.path && folder.id,
    node: folder.path ? undefined : disk.share?.node,
    preview: item.folder ? undefined : item.id,
    disk: disk.mine ? disk.name : undefined,
  };
  return href(disk.mine ? ["files"] : [disk.share ? "shared" : "disks", disk.name], query);
}

/** Adds `disk` and `node` to the address bar. The top of "My files" stays everybody's own. */
export function useCompleteAddress(disk: DiskStore | undefined, folder: Item | undefined) {
  const shown = route.value;
  useEffect(() => {
    const { path, query } = shown;
    const given = Object.fromEntries(query);
    const now = currentRoute();
    if (!disk || !folder || href(now.path, Object.fromEntries(now.query)) !== href(path, given)) return;
    const added = {
      disk: disk.mine && (folder.path || given.preview) ? disk.name : undefined,
      node: given.folder ? undefined : folder.path ? folder.id : disk.share?.node,
    };
    history.replaceState(null, "", href(path, { ...given, ...added }));
  }, [shown, folder]);
}

/** The address of the first of `nodes` that the user can open in the disk `name` or one of its shares, or else in any. */
async function locate(disks: DiskStore[], name: string | undefined, nodes: string[], signal: AbortSignal) {
  const candidates = disks
    .filter((disk) => (name ? !disk.closed && wholeDiskOf(disk.name) === wholeDiskOf(name) : !disk.administered))
    .sort((a, b) => Number(b.writable) - Number(a.writable) || Number(!!a.share) - Number(!!b.share));
  for (const wanted of nodes) {
    for (const disk of candidates) {
      const node = disk.share?.folder && disk.share.node === wanted ? "root" : wanted;
      try {
        return addressOf(disk, entryItem(await disk.call<Disk.Entry>("GET", "node", { query: { node }, signal })));
      } catch (error) {
        if (!hasCode(error, "NoSuchKey", "NoSuchDisk", "AccessDenied", "InvalidArgument")) throw error;
      }
    }
  }
  return undefined;
}

/** While `lost` names parameters of the address, looks for their nodes elsewhere and goes there. Returns whether it is looking. */
export function useRedirect(lost: string[], loadDisks: () => Promise<DiskStore[]> | DiskStore[]): boolean {
  const search = async (signal: AbortSignal) => {
    if (lost.length === 0) return false;
    const { path, query } = currentRoute();
    const nodes = lost.flatMap((name) => query.get(name) ?? []);
    const found = await locate(await loadDisks(), path[1] ?? query.get("disk") ?? undefined, nodes, signal);
    if (!found || found === location.hash || signal.aborted) return false;
    navigate(found, true);
    return true;
  };
  const { data, error } = useLoad(search, [lost.length, lost.length > 0 && route.value]);
  return lost.length > 0 && data !== false && !error;
}

export const ALL_NODES = ["preview", "folder", "node"];
