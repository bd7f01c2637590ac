// Moves between disks: what will not follow, and those that are still running or have left something behind.
import type * as Disk from "../generated/disk";
import { Button, common, formatName, type Load, messageOf, Notice, useLoad } from "../kit";
import { type DiskStore, remainderText } from "./disk_store";
import { t } from "./texts";

const PATHS_SHOWN = 5;
const REFRESH_MS = 10_000;

function listed(paths: string[]): string {
  const shown = paths.slice(0, PATHS_SHOWN).map((path) => `“${formatName(path.replace(/\/$/, ""))}”`);
  return shown.join(", ") + (paths.length > PATHS_SHOWN ? `, … (${paths.length})` : "");
}

export function MovePlan({ of: { data: plan, error } }: { of: Load<Disk.MovePlan | undefined> }) {
  const losses = [
    !!error && messageOf(error),
    !!plan?.shared.length && t("movingShared", { paths: listed(plan.shared) }),
    !!plan?.linked.length && t("movingLinked", { paths: listed(plan.linked) }),
    !!plan?.versions_left && t("movingVersions", { count: plan.versions_left }),
    plan?.stays_in_trash && t("movingTrash"),
  ].filter(Boolean);
  return (
    <Notice tone={losses.length > 0 ? "warning" : "info"}>
      {[t("movingAcross"), ...losses].map((text) => (
        <p key={text}>{text}</p>
      ))}
    </Notice>
  );
}

export function MoveNotices({ disk, disks }: { disk: DiskStore; disks: DiskStore[] }) {
  const load = (signal: AbortSignal) => disk.call<{ moves: Disk.DiskMove[] }>("GET", "moves", { signal });
  const { data, reload } = useLoad(load, [disk], REFRESH_MS);
  const notice = ({ id, name, items, remainder, disk: to }: Disk.DiskMove) => {
    const values = {
      what: items === 1 ? `“${formatName(name)}”` : t("itemCount", { count: items }),
      disk: disks.find((one) => one.name === to)?.title ?? to,
    };
    if (!remainder) return <Notice key={id}>{t("moveRunning", values)}</Notice>;
    return (
      <Notice key={id} tone="warning" title={t("moveStopped", values)}>
        <p>{remainderText(remainder)}</p>
        <div class="row">
          <Button small onClick={() => disk.call("DELETE", "moves", { query: { id } }).finally(reload)}>
            {common("close")}
          </Button>
        </div>
      </Notice>
    );
  };
  return <>{data?.moves.map(notice)}</>;
}
