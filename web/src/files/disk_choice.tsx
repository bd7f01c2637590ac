import { href, navigate, route, Select } from "../kit";
import type { DiskStore } from "./disk_store";
import { t } from "./texts";

/** The disk to which the address limits an overview, or the only one. */
export function chosenDisk(disks: DiskStore[]): DiskStore | undefined {
  return disks.find(({ name }) => name === route.value.query.get("disk")) ?? (disks.length === 1 ? disks[0] : undefined);
}

export function DiskChoice({ disks }: { disks: DiskStore[] }) {
  return (
    disks.length > 1 && (
      <Select
        label={t("disk")}
        hideLabel
        value={chosenDisk(disks)?.name ?? ""}
        options={[["", t("allDisks")], ...disks.map(({ name, title }) => [name, title] as const)]}
        onChange={(disk) => navigate(href(route.value.path, { disk }))}
      />
    )
  );
}
