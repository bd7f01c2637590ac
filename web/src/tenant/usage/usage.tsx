import { ChartColumn } from "lucide";
import { admin } from "../../api/admin";
import type * as Admin from "../../generated/admin";
import { Card, Empty, Loaded, Name, Page, Select, Stat, Table, formatBytes, formatName, formatNumber, useLoad } from "../../kit";
import { Plot } from "../../plot/Plot";
import { LimitsCard } from "../limits";
import { TenantChoice, inAddress, periodStart, shownTenant, tenantPath } from "./scope";
import { t } from "./texts";

type Use = Admin.UsageReport["items"][number];

/** How many periods of each length a report has. */
const PERIODS = { hour: 24, day: 30, month: 12 };
const UNITS = ["hour", "day", "month"] as const;

function sumOf(uses: Use[] = []) {
  const sum = { bytes: 0, objects: 0, uploadBytes: 0, reads: 0, writes: 0, deletes: 0, bytesIn: 0, bytesOut: 0 };
  for (const use of uses) {
    for (const key of ["reads", "writes", "deletes", "bytesIn", "bytesOut"] as const) sum[key] += use[key];
    for (const key of ["bytes", "objects", "uploadBytes"] as const)
      for (const stored of use.storage) sum[key] += stored[key] ?? 0;
  }
  return sum;
}

function grouped<Key>(uses: Use[], keyOf: (use: Use) => Key): Map<Key, Use[]> {
  const groups = new Map<Key, Use[]>();
  for (const use of uses) {
    const key = keyOf(use);
    if (!groups.get(key)?.push(use)) groups.set(key, [use]);
  }
  return groups;
}

/** Traffic adds up over the periods. What is stored is that of the last one. */
function totalOf(uses: Use[], lastStart: number) {
  const sum = sumOf(uses);
  const { bytes, objects, uploadBytes } = sumOf(uses.filter(({ from }) => Date.parse(from) === lastStart));
  return { ...sum, bytes, objects, uploadBytes, requests: sum.reads + sum.writes + sum.deletes };
}

/** `starts` are the beginnings of the periods, in milliseconds. */
function Report({ uses, starts }: { uses: Use[]; starts: number[] }) {
  const lastStart = starts.at(-1) ?? 0;
  const total = totalOf(uses, lastStart);
  const byStart = grouped(uses, ({ from }) => Date.parse(from));
  const sums = starts.map((start) => sumOf(byStart.get(start)));
  const times = starts.map((start) => start / 1000);
  const plot = (
    title: string,
    keys: Exclude<keyof ReturnType<typeof sumOf>, "uploadBytes">[],
    format: (value: number) => string,
  ) => (
    <Card title={title}>
      <Plot
        bars
        binary={format === formatBytes}
        {...{ title, times }}
        format={(value) => format(value)}
        series={keys.map((key) => ({ label: t(key), values: sums.map((sum) => sum[key]) }))}
      />
    </Card>
  );
  const buckets = [...grouped(uses, ({ bucket }) => bucket ?? "")]
    .map(([name, own]) => ({ name, ...totalOf(own, lastStart) }))
    .sort((a, b) => b.bytes - a.bytes);
  return (
    <>
      <div class="columns narrow">
        <Stat label={t("bytes")} value={formatBytes(total.bytes)}>
          {total.uploadBytes > 0 ? t("withUnfinished", { size: formatBytes(total.uploadBytes) }) : t("storedHint")}
        </Stat>
        <Stat label={t("requests")} value={formatNumber(total.requests)} />
        <Stat label={t("bytesIn")} value={formatBytes(total.bytesIn)} />
        <Stat label={t("bytesOut")} value={formatBytes(total.bytesOut)} />
      </div>
      {plot(t("bytes"), ["bytes"], formatBytes)}
      <div class="columns">
        {plot(t("requests"), ["reads", "writes", "deletes"], formatNumber)}
        {plot(t("traffic"), ["bytesIn", "bytesOut"], formatBytes)}
      </div>
      <Card title={t("byBucket")}>
        <Table
          label={t("byBucket")}
          rows={buckets}
          rowKey={({ name }) => name}
          columns={[
            { title: t("bucket"), cell: ({ name }) => (name ? <Name>{name}</Name> : <span class="muted">{t("noBucket")}</span>) },
            { title: t("bytes"), kind: "number", cell: ({ bytes }) => formatBytes(bytes) },
            { title: t("objects"), kind: "number", optional: true, cell: ({ objects }) => formatNumber(objects) },
            { title: t("requests"), kind: "number", cell: ({ requests }) => formatNumber(requests) },
            { title: t("bytesIn"), kind: "number", optional: true, cell: ({ bytesIn }) => formatBytes(bytesIn) },
            { title: t("bytesOut"), kind: "number", optional: true, cell: ({ bytesOut }) => formatBytes(bytesOut) },
          ]}
        />
      </Card>
    </>
  );
}

export function UsagePage() {
  const tenant = shownTenant();
  const period = inAddress("by", "day");
  const bucket = inAddress("bucket", "");
  const by = UNITS.find((unit) => unit === period.value) ?? "day";
  const loaded = useLoad(
    async (signal) => {
      const from = periodStart(by, PERIODS[by] - 1, new Date());
      const report = await admin<Admin.UsageReport>("POST", tenantPath("usage"), { by, from }, signal);
      // The server's clock decides which period is the last. The report ends before `to`.
      const end = new Date(Date.parse(report.to) - 1);
      const starts = Array.from({ length: PERIODS[by] }, (_, index) => periodStart(by, PERIODS[by] - 1 - index, end).getTime());
      return { uses: report.items, starts };
    },
    [tenant, by],
  );
  const names = [...new Set([bucket.value, ...(loaded.data?.uses ?? []).map((use) => use.bucket ?? "")])].filter(Boolean).sort();
  const choices = (
    <>
      <TenantChoice />
      <Select
        label={t("bucket")}
        hideLabel
        options={[["", t("allBuckets")], ...names.map((name) => [name, formatName(name)] as const)]}
        {...bucket}
      />
      <Select
        label={t("period")}
        hideLabel
        options={UNITS.map((unit) => [unit, t(unit)])}
        value={by}
        onChange={period.onChange}
      />
    </>
  );
  return (
    <Page title={t("usage")} subtitle={t("usageHint", { tenant })} actions={choices}>
      <Loaded of={loaded}>
        {({ uses, starts }) => {
          const shown = uses.filter((use) => !bucket.value || use.bucket === bucket.value);
          if (shown.length > 0) return <Report uses={shown} starts={starts} />;
          return (
            <Card>
              <Empty icon={ChartColumn} title={t("noUsage")}>
                {t("noUsageHint")}
              </Empty>
            </Card>
          );
        }}
      </Loaded>
      <LimitsCard of="tenant" name={tenant} />
    </Page>
  );
}
