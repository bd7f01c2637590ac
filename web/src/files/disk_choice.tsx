import { href, navigate, route, Select } from "../kit";
import type { DiskStore } from "./disk_store";
import { t } from "./texts";

/** For pages that show one disk at a time: the disk that the address names, or else the first. */
export function chosenDisk(disks: DiskStore[]): DiskStore | undefined {
  return disks.find(({ name }) => name === route.value.query.get("disk")) ?? disks[0];
}

export function DiskChoice({ disks }: { disks: DiskStore[] }) {
  return (
    disks.length > 1 && (
      <Select
        label={t("disk")}
        hideLabel
        value={chosenDisk(disks)!.name}
        options={disks.map(({ name, title }) => [name, title])}
        onChange={(disk) => navigate(href(route.value.path, { disk }))}
      />
    )
  );
}
