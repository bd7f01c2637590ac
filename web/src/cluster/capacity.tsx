import type * as Admin from "../generated/admin";
import { Card, formatBytes, formatPercent, Loaded, Meter, Table, type Tone, useLoad } from "../kit";
import { get } from "./api";
import { t } from "./texts";

/** A figure that no node has reported yet is null. */
export const bytesIfKnown = (bytes: number | null) => (bytes === null ? "–" : formatBytes(bytes));

/** The share of the space that cannot take new data. This includes what other programs keep on the same file system. */
export const fillOf = (capacity: number | null, available: number | null) =>
  capacity && available !== null ? 1 - available / capacity : undefined;

export const fillTone = (fill: number): Tone | undefined => (fill >= 0.97 ? "bad" : fill >= 0.9 ? "warning" : undefined);

/** The erasure code of a class, or how much of it is at which remote. */
export const placeOf = ({ code, remote, remoteBytes = 0 }: Admin.StorageClass) =>
  remote ? t("atRemote", { remote, size: formatBytes(remoteBytes) }) : code;
export const roomOf = ({ remote, availableBytes }: Admin.StorageClass) => bytesIfKnown(remote ? null : availableBytes);

export function CapacityCard({ space }: { space: Admin.Space }) {
  const classes = useLoad(() => get("classes"), [], 60_000);
  const fill = fillOf(space.rawBytes, space.availableBytes);
  const unfinished = classes.data?.items.reduce((sum, { uploadBytes = 0 }) => sum + uploadBytes, 0);
  return (
    <Card title={t("capacity")}>
      {fill === undefined ? (
        <p class="muted">{t("capacityUnknown")}</p>
      ) : (
        <div class="stack tight">
          <strong>{t("roomFor", { size: bytesIfKnown(space.usableAvailableBytes) })}</strong>
          <Meter label={t("capacity")} value={fill} tone={fillTone(fill)} />
          <span class="muted small">
            {t("rawUse", { fill: formatPercent(fill), raw: bytesIfKnown(space.rawBytes), used: bytesIfKnown(space.usedBytes) })}
          </span>
        </div>
      )}
      <Loaded of={classes}>
        {({ items }) => (
          <Table
            label={t("storageClass")}
            rows={items}
            rowKey={(one) => one.name}
            columns={[
              { title: t("storageClass"), cell: (one) => one.name },
              { title: t("code"), cell: placeOf, optional: true },
              { title: t("stored"), cell: (one) => formatBytes(one.bytes), kind: "number" },
              { title: t("room"), cell: roomOf, kind: "number" },
            ]}
          />
        )}
      </Loaded>
      {!!unfinished && <p class="muted small">{t("unfinishedUploads", { size: formatBytes(unfinished) })}</p>}
    </Card>
  );
}
