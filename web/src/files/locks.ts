// Who has which file open over WebDAV.
import { LockOpen } from "lucide";
import type * as Disk from "../generated/disk";
import { confirm, useLoad } from "../kit";
import type { DiskStore } from "./disk_store";
import type { Action } from "./list";
import { personIn } from "./person";
import { describe } from "./report";
import type { Item } from "./store";
import { t } from "./texts";

const REFRESH_MS = 10_000;

export function useLocks(disk: DiskStore | undefined, subject: string) {
  const load = async (signal: AbortSignal) => disk?.call<{ locks: Disk.Lock[] }>("GET", "locks", { signal });
  const { data, reload } = useLoad(load, [disk, subject], REFRESH_MS);
  const lockOf = (item: Item) => data?.locks.find(({ path }) => path === item.path);
  const holderOf = (item: Item) => {
    const lock = lockOf(item);
    return lock && (personIn(lock, "holder") ?? t("somebody"));
  };
  const unlockAction = ([item, ...others]: Item[]): Action | undefined => {
    const lock = item && others.length === 0 && lockOf(item);
    if (!disk || !lock || !(lock.mine || disk.managed)) return undefined;
    const question = {
      title: t("unlockTitle", { what: describe([item]) }),
      body: t("unlockBody", { name: holderOf(item)! }),
      submit: t("unlock"),
      action: () => disk.call("DELETE", "locks", { query: { path: lock.path } }).finally(reload),
    };
    return { label: t("unlock"), icon: LockOpen, run: () => void confirm(question) };
  };
  return { holderOf, unlockAction };
}
