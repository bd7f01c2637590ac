import { Activity } from "lucide";
import type * as Admin from "../generated/admin";
import { Button, Card, Empty, Loaded, Notice, Page, Select } from "../kit";
import { formatBytes, formatNumber, href, navigate, route, useLoad } from "../kit";
import { Plot, type PlotProps } from "../plot/Plot";
import { get, REFRESH_MS } from "./api";
import { t } from "./texts";

const SPANS = { tenMinutes: 600, hour: 3600, sixHours: 6 * 3600, day: 86400 };
type Span = keyof typeof SPANS;
type Figure = Exclude<keyof Admin.TrafficPoint, "time">;

const perSecond = (value: number) => t("perSecond", { amount: formatNumber(value, value < 10 ? 2 : 0) });
const bandwidth = (value: number) => t("perSecond", { amount: formatBytes(value) });
const latency = (seconds: number) =>
  seconds >= 1 ? `${formatNumber(seconds, 2)} s` : `${formatNumber(seconds * 1000, seconds < 0.01 ? 2 : 0)} ms`;

const PLOTS = {
  requests: { figures: ["requestsPerSecond", "clientErrorsPerSecond", "serverErrorsPerSecond"], format: perSecond },
  latency: { figures: ["medianSeconds", "p99Seconds"], format: latency },
  throughput: { figures: ["bytesOutPerSecond", "bytesInPerSecond"], format: bandwidth, binary: true },
} satisfies Record<string, Pick<PlotProps, "format" | "binary"> & { figures: Figure[] }>;

function TrafficPlot({ traffic, of }: { traffic: Admin.Traffic; of: keyof typeof PLOTS }) {
  if (traffic.points.length === 0) {
    return (
      <Empty icon={Activity} title={t("noTraffic")}>
        {t("noTrafficHint")}
      </Empty>
    );
  }
  const seconds = (time: string) => Date.parse(time) / 1000;
  const points = new Map(traffic.points.map((point) => [seconds(point.time), point]));
  const from = seconds(traffic.from);
  const times = Array.from(
    { length: (seconds(traffic.to) - from) / traffic.stepSeconds },
    (_, i) => from + (i + 1) * traffic.stepSeconds,
  );
  const { figures, ...look } = PLOTS[of];
  const series = figures.map((figure) => ({ label: t(figure), values: times.map((time) => points.get(time)?.[figure] ?? null) }));
  return <Plot title={t(of)} times={times} series={series} {...look} />;
}

export function TrafficSummary() {
  const traffic = useLoad(() => get("traffic/{seconds}", SPANS.tenMinutes), [], 2 * REFRESH_MS);
  return (
    <Card
      title={t("requests")}
      actions={
        <Button small href={href(["cluster", "traffic"])}>
          {t("openTraffic")}
        </Button>
      }
    >
      <Loaded of={traffic}>{(data) => <TrafficPlot traffic={data} of="requests" />}</Loaded>
    </Card>
  );
}

export function TrafficPage() {
  const spans = Object.keys(SPANS) as Span[];
  const span = spans.find((one) => one === route.value.query.get("span")) ?? "tenMinutes";
  const node = route.value.query.get("node") ?? "";
  const show = (change: { span?: Span; node?: string }) =>
    navigate(href(["cluster", "traffic"], { span, node, ...change }), true);
  const names = useLoad(() => get("nodes"), []).data?.items.map(({ name }) => [name, name] as const) ?? [];
  const traffic = useLoad(
    () => (node ? get("nodes/{node}/traffic/{seconds}", node, SPANS[span]) : get("traffic/{seconds}", SPANS[span])),
    [span, node],
    span === "tenMinutes" ? REFRESH_MS : 6 * REFRESH_MS,
  );
  const actions = (
    <>
      {names.length > 1 && (
        <Select
          hideLabel
          label={t("node")}
          value={node}
          options={[["", t("allNodes")], ...names]}
          onChange={(node) => show({ node })}
        />
      )}
      <Select
        hideLabel
        label={t("period")}
        value={span}
        options={spans.map((one) => [one, t(one)])}
        onChange={(span) => show({ span })}
      />
    </>
  );
  return (
    <Page title={t("traffic")} subtitle={t("trafficHint")} actions={actions}>
      <Loaded of={traffic}>
        {(data) => (
          <>
            {data.silentNodes.length > 0 && (
              <Notice tone="warning">{t("silentNodes", { nodes: data.silentNodes.join(", ") })}</Notice>
            )}
            <Card title={t("requests")}>
              <TrafficPlot traffic={data} of="requests" />
            </Card>
            <div class="columns">
              <Card title={t("latency")}>
                <TrafficPlot traffic={data} of="latency" />
              </Card>
              <Card title={t("throughput")}>
                <TrafficPlot traffic={data} of="throughput" />
              </Card>
            </div>
          </>
        )}
      </Loaded>
    </Page>
  );
}
