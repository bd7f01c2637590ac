import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { language } from "../i18n";
import { dark, formatDate, formatDateTime } from "../kit";
import "./plot.css";

export interface PlotProps {
  /** For screen readers. The card around the plot shows its own title. */
  title: string;
  /** Seconds since 1970, ascending. */
  times: number[];
  /** A null leaves a gap. */
  series: { label: string; values: (number | null)[] }[];
  format: (value: number) => string;
  /** One bar for each time, such as the hours or days of a usage report. These are labelled in UTC. */
  bars?: boolean;
  /** Ticks at multiples of powers of 1024. */
  binary?: boolean;
}

const DAY = 86400;
const MONTH_MIN = 28 * DAY;
const COLORS = ["--accent", "--warning", "--bad", "--info", "--muted"];
const BINARY_STEPS = Array.from({ length: 60 }, (_, power) => 2 ** power);

const colorOf = (index: number) => COLORS[index % COLORS.length]!;
// Every second line is dashed, so that color is not the only difference between neighbours.
const isDashed = (index: number, bars?: boolean) => !bars && index % 2 === 1;
// uPlot draws the last series on top, and the first is the most important.
const dataOf = ({ times, series }: PlotProps): uPlot.AlignedData => [times, ...series.map(({ values }) => values).reverse()];
const stepOf = ([first = 0, second]: number[]) => (second === undefined ? DAY : second - first);

function partsFor(interval: number): Intl.DateTimeFormatOptions {
  if (interval >= MONTH_MIN) return { year: "numeric", month: "short" };
  if (interval >= DAY) return { month: "short", day: "numeric" };
  return { timeStyle: interval < 60 ? "medium" : "short", hourCycle: "h23" };
}

const tickLabel = (time: number, interval: number, utc?: boolean) =>
  new Date(time * 1000).toLocaleString(language.value, { ...partsFor(interval), timeZone: utc ? "UTC" : undefined });

function timeLabel(time: number, { times, bars }: PlotProps): string {
  if (!bars) return formatDateTime(time * 1000, true);
  if (stepOf(times) >= MONTH_MIN) return tickLabel(time, MONTH_MIN, true);
  const local = (time + new Date(time * 1000).getTimezoneOffset() * 60) * 1000;
  return `${stepOf(times) >= DAY ? formatDate(local) : formatDateTime(local)} UTC`;
}

function optionsFor(area: HTMLElement, props: { current: PlotProps }, onPoint: (index?: number) => void): uPlot.Options {
  const { series, bars, binary } = props.current;
  const style = getComputedStyle(area);
  const color = (name: string) => style.getPropertyValue(name).trim();
  const axis = { stroke: color("--muted"), font: `12px ${style.fontFamily}`, ticks: { show: false } };
  const share = 0.8 / series.length;
  const barsOf = (index: number) =>
    uPlot.paths.bars!({
      disp: {
        x0: {
          unit: 1,
          values: () => props.current.times.map((time) => time + stepOf(props.current.times) * (index * share - 0.4)),
        },
        size: { unit: 1, values: () => props.current.times.map(() => stepOf(props.current.times) * share) },
      },
    });
  return {
    width: area.clientWidth,
    height: area.clientHeight,
    padding: [10, 20, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, points: { show: !bars } },
    ...(bars && { tzDate: (time: number) => uPlot.tzDate(new Date(time * 1000), "Etc/UTC") }),
    scales: {
      x: {
        range: () => {
          const { times } = props.current;
          const margin = bars || times.length < 2 ? stepOf(times) / 2 : 0;
          return [(times[0] ?? 0) - margin, (times.at(-1) ?? 0) + margin];
        },
      },
      y: { range: (_, __, max) => [0, max > 0 ? max * 1.1 : binary ? 1024 : 1] },
    },
    axes: [
      {
        ...axis,
        size: 32,
        gap: 10,
        // A bar has at most one tick.
        space: (_, __, min, max, width) => Math.max(70, bars ? (0.9 * width * stepOf(props.current.times)) / (max - min) : 0),
        grid: { show: false },
        values: (_, ticks, __, ___, interval) => ticks.map((time) => tickLabel(time, interval, bars)),
      },
      {
        ...axis,
        size: (_, labels: string[] | null) => 16 + 7 * Math.max(3, ...(labels ?? []).map((label) => label.length)),
        space: 36,
        grid: { stroke: color("--line"), width: 1 },
        ...(binary && { incrs: BINARY_STEPS }),
        // Ticks that round to the same text are labelled once.
        values: (_, ticks) => ticks.map(props.current.format).map((text, i, all) => (text === all[i - 1] ? "" : text)),
      },
    ],
    series: [
      {},
      ...series
        .map((_, index): uPlot.Series => {
          const stroke = color(colorOf(index));
          if (bars) return { fill: stroke, width: 0, paths: barsOf(index), points: { show: false } };
          const isolated = (plot: uPlot) => {
            const values = [...plot.data[series.length - index]!];
            return values.flatMap((value, i) => (value !== null && (values[i - 1] ?? values[i + 1] ?? null) === null ? [i] : []));
          };
          const points = { show: false, filter: isolated, size: 5, fill: stroke };
          return { stroke, width: 2, dash: isDashed(index) ? [6, 3] : undefined, points };
        })
        .reverse(),
    ],
    hooks: { setCursor: [(plot) => onPoint(plot.cursor.idx ?? undefined)] },
  };
}

/** A plot over time. Its caption has the latest values, or those chosen with the pointer or the arrow keys. */
export function Plot(props: PlotProps) {
  const { title, times, series, format, bars, binary } = props;
  const area = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const latest = useRef(props);
  latest.current = props;
  const [chosen, setChosen] = useState<number | undefined>(undefined);

  useEffect(() => {
    const element = area.current!;
    const made = new uPlot(optionsFor(element, latest, setChosen), dataOf(latest.current), element);
    const observer = new ResizeObserver(() => made.setSize({ width: element.clientWidth, height: element.clientHeight }));
    observer.observe(element);
    plot.current = made;
    return () => {
      observer.disconnect();
      made.destroy();
    };
  }, [dark.value, language.value, series.length, bars, binary]);
  useEffect(() => plot.current?.setData(dataOf(props)), [props]);

  const newest = times.findLastIndex((_, i) => series.some(({ values }) => values[i] !== null));
  const index = Math.min(chosen ?? newest, times.length - 1);
  const onKeyDown = (event: KeyboardEvent) => {
    const next = { ArrowLeft: index - 1, ArrowRight: index + 1, Home: 0, End: times.length - 1 }[event.key];
    const time = next === undefined ? undefined : times[next];
    if (time === undefined) return;
    event.preventDefault();
    plot.current?.setCursor({ left: plot.current.valToPos(time, "x"), top: 0 });
  };
  return (
    <figure class="plot">
      <div ref={area} class="plot-area" role="img" aria-label={title} tabIndex={0} onKeyDown={onKeyDown} />
      <figcaption aria-live={chosen === undefined ? "off" : "polite"}>
        {series.map(({ label, values }, i) => {
          const value = values[index] ?? null;
          const key = { color: `var(${colorOf(i)})`, borderTopStyle: isDashed(i, bars) ? "dotted" : "solid" };
          return (
            <span key={label}>
              <span class="plot-key" style={key} />
              {label} <strong>{value === null ? "–" : format(value)}</strong>
            </span>
          );
        })}
        {index >= 0 && <span class="muted">{timeLabel(times[index]!, props)}</span>}
      </figcaption>
    </figure>
  );
}
