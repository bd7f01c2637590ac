import { useEffect } from "preact/hooks";
import { disk } from "../api/disk";
import type * as Disk from "../generated/disk";
import { formatBytes, Meter, route, useLoad } from "../kit";
import { drained } from "../upload/queue";
import { t } from "./texts";

const REFRESH_MS = 60_000;

/** Of the quotas of the user, the tenant and the open disk, shows the one with the least room. Without any, the disk's size. */
export function Quota({ root }: { root: boolean }) {
  const own = useLoad(
    async (signal) => (await (await import("../files/disk_store")).listDisks(root, signal)).find(({ mine }) => mine),
    [root && drained.value],
  );
  const { data, error, reload } = useLoad((signal) => disk<Disk.Usage>("GET", "usage", { signal }), [own.data?.name], REFRESH_MS);
  useEffect(() => {
    const before = drained.peek();
    return drained.subscribe((now) => now !== before && reload());
  }, []);
  if (!data || error) return null;

  const [area, opened] = route.value.path;
  const shown = data.disks.find(({ name }) => name === (area === "disks" && opened ? opened : own.data?.name));
  const quotas = [
    data.user_quota && { label: t("userQuota"), ...data.user_quota },
    shown?.quota && { label: t("diskQuota"), ...shown.quota },
    data.tenant_quota && { label: t("tenantQuota"), ...data.tenant_quota },
  ];
  const [quota] = quotas.filter((one) => !!one).sort((a, b) => a.bytes - a.used - (b.bytes - b.used));
  if (!quota) return shown ? <p class="quota muted small">{t("stored", { used: formatBytes(shown.bytes) })}</p> : null;
  const fill = quota.bytes ? quota.used / quota.bytes : 1;
  return (
    <div class="quota stack tight muted small">
      <Meter label={t("quotaUsed")} value={fill} tone={fill >= 0.95 ? "bad" : fill >= 0.8 ? "warning" : undefined} />
      {`${quota.label} ${formatBytes(quota.used)} / ${formatBytes(quota.bytes)}`}
    </div>
  );
}
