import { ChartPie, HardDrive } from "lucide";
import { disk } from "../api/disk";
import { session } from "../api/session";
import { type DiskStore, listDisks } from "../files/disk_store";
import { personIn } from "../files/person";
import { showSpace } from "../files/space";
import { t as files } from "../files/texts";
import type * as Disk from "../generated/disk";
import { Button, Card, Empty, formatBytes, Loaded, Meter, Name, useLoad } from "../kit";
import { t } from "./texts";

const LARGEST_SHOWN = 100;

interface AmountProps {
  label: string;
  store?: DiskStore;
  bytes?: number;
  quota?: Disk.Quota;
  changed?: () => void;
}

function Amount({ label, bytes, quota, store, changed }: AmountProps) {
  const fill = quota && (quota.bytes ? quota.used / quota.bytes : 1);
  return (
    <div class="stack tight">
      <div class="row">
        <span class="grow">
          <Name>{label}</Name>
        </span>
        <span class="muted">
          {quota ? t("usedOf", { used: formatBytes(quota.used), quota: formatBytes(quota.bytes) }) : formatBytes(bytes ?? 0)}
        </span>
        {store && (
          <Button
            small
            icon={ChartPie}
            label={files("spaceOf", { name: label })}
            onClick={() => void showSpace(store).then(changed)}
          >
            {files("space")}
          </Button>
        )}
      </div>
      {fill !== undefined && (
        <Meter label={label} value={fill} tone={fill >= 0.95 ? "bad" : fill >= 0.8 ? "warning" : undefined} />
      )}
    </div>
  );
}

function Held({ held }: { held: NonNullable<Disk.Usage["held"]>[number] }) {
  const owner = personIn(held, "owner");
  const isMine = held.owner === session.value?.user && !held.owner_departed;
  const name = isMine ? files("myFiles") : (held.title ?? (owner ? files("homeOf", { name: owner }) : held.name));
  return (
    <li class="row">
      <div class="grow">
        <Name>{name}</Name>
        {held.role !== "manager" && (
          <p class="muted small">{owner && !held.owner_departed ? t("askOwner", { name: owner }) : t("askManager")}</p>
        )}
      </div>
      <span class="muted">{formatBytes(held.bytes)}</span>
    </li>
  );
}

/** Without the disks that the user can open only as an administrator. */
async function loadUsage(signal: AbortSignal) {
  const stores = new Map((await listDisks(!!session.value?.root, signal)).map((one) => [one.name, one]));
  const usage = await disk<Disk.Usage>("GET", "usage", { signal });
  const disks = usage.disks.flatMap((one) => {
    const store = stores.get(one.name);
    return store && !store.administered ? { ...one, store } : [];
  });
  return { ...usage, disks };
}

function Amounts({
  disks,
  held = [],
  user_quota,
  tenant_quota,
  changed,
}: Awaited<ReturnType<typeof loadUsage>> & { changed: () => void }) {
  const hasQuota = !!user_quota || !!tenant_quota || disks.some(({ quota }) => quota);
  if (disks.length === 0 && !hasQuota) {
    return (
      <Empty icon={HardDrive} title={t("noDisks")}>
        {t("noDisksHint")}
      </Empty>
    );
  }
  return (
    <div class="stack account-amounts" role="group" aria-label={t("storage")} tabIndex={0}>
      {user_quota && <Amount label={t("userQuota")} quota={user_quota} />}
      {held.length > 0 && (
        <ul class="stack tight account-held" aria-label={t("held")}>
          {held.slice(0, LARGEST_SHOWN).map((one) => (
            <Held key={one.name} held={one} />
          ))}
        </ul>
      )}
      {tenant_quota && <Amount label={t("tenantQuota")} quota={tenant_quota} />}
      {held.length > 0 && disks.length > 0 && <h3>{t("diskSizes")}</h3>}
      {[...disks]
        .sort((a, b) => b.bytes - a.bytes)
        .slice(0, LARGEST_SHOWN)
        .map(({ name, bytes, quota, store }) => (
          <Amount key={name} label={store.title} {...{ bytes, quota, store, changed }} />
        ))}
      {disks.length > LARGEST_SHOWN && <p class="muted small">{t("moreDisks", { count: disks.length - LARGEST_SHOWN })}</p>}
      <p class="muted small">{t(hasQuota ? "quotaHint" : "sizesHint")}</p>
    </div>
  );
}

export function Storage() {
  const usage = useLoad(loadUsage, []);
  return (
    <Card title={t("storage")}>
      <Loaded of={usage}>{(data) => <Amounts {...data} changed={usage.reload} />}</Loaded>
    </Card>
  );
}
