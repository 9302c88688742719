// Draws the axes and lines of a chart. All that is interactive lies over it, in history/ChartCard.
import { useLayoutEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import type { Interval } from "../api/types";
import { calendarDay, clock, shortClock } from "../format";
import { type Chart, highest, type Line } from "../history/charts";
import { minute } from "../range";

/** In pixels around the lines. The class plot-area has the same. */
const inset = { top: 42, right: 24, bottom: 28, left: 72 };

const axisStyle = { stroke: "#838b9e", font: "11px Inter, sans-serif", ticks: { show: false } };
const binarySteps = Array.from({ length: 50 }, (_, power) => 2 ** power);
const decimalSteps = Array.from({ length: 12 }, (_, power) => [1, 2, 5].map((digit) => digit * 10 ** power)).flat();

/** A guide that is further above the usage would flatten it. */
const maxGuideFactor = 4;

/** Ends each run of touching spans with a null, which uPlot draws as a hole. */
function columnsOf({ spans, lines, isStepped }: Chart): uPlot.AlignedData {
  const rows = spans.flatMap(({ since, until }, index) => {
    const row = { time: since, index };
    if (until >= (spans[index + 1]?.since ?? Infinity)) return [row];
    return isStepped
      ? [row, { time: until - 1, index }, { time: until, index: -1 }]
      : [row, { time: until, index: -1 }];
  });
  return [
    rows.map(({ time }) => time / 1000),
    ...lines.map(({ values }) => rows.map((row) => values[row.index] ?? null)),
  ];
}

function topOf(lines: Line[]): number {
  const usage = highest(lines.filter((line) => line.style !== "guide").map((line) => highest(line.values)));
  const near = (line: Line) => line.values.filter((value) => line.isPinned || (value ?? 0) <= usage * maxGuideFactor);
  return Math.max(4, 1.1 * highest(lines.map((line) => highest(near(line)))));
}

function tickLabel(seconds: number, increment: number): string {
  const time = new Date(seconds * 1000);
  if (increment < 60) return clock.format(time);
  return (time.getHours() + time.getMinutes() === 0 ? calendarDay : shortClock).format(time);
}

function seriesOf({ color, style }: Line, { isStepped, spans }: Chart): uPlot.Series {
  return {
    stroke: color,
    fill: style === "area" ? `${color}22` : undefined,
    width: style === "area" ? (spans.length > 200 ? 1 : 2) : 1,
    dash: style === "guide" ? [5, 4] : undefined,
    paths: isStepped ? uPlot.paths.stepped?.({ align: 1 }) : undefined,
    points: { show: false },
  };
}

export function Plot({ chart, axis: { since, until } }: { chart: Chart; axis: Interval }) {
  const host = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const element = host.current;
    if (!element) return undefined;
    const size = () => ({ width: element.clientWidth, height: element.clientHeight });
    const plot = new uPlot(
      {
        ...size(),
        padding: [inset.top, inset.right, 0, 0],
        legend: { show: false },
        cursor: { show: false },
        scales: { x: { range: [since / 1000, until / 1000] }, y: { range: [0, topOf(chart.lines)] } },
        axes: [
          {
            ...axisStyle,
            size: inset.bottom,
            space: until - since < 5 * minute ? 72 : 48, // a short axis has seconds,
            grid: { show: false },
            values: (_plot, ticks, _axis, _space, increment) => ticks.map((tick) => tickLabel(tick, increment)),
          },
          {
            ...axisStyle,
            size: inset.left,
            space: 26,
            grid: { stroke: "#838b9e26", width: 1 },
            incrs: chart.isBinary ? binarySteps : decimalSteps,
            values: (_, ticks) => ticks.map(chart.format),
          },
        ],
        series: [{}, ...chart.lines.map((line) => seriesOf(line, chart))],
      },
      columnsOf(chart),
      element,
    );
    const observer = new ResizeObserver(() => element.clientWidth !== plot.width && plot.setSize(size()));
    observer.observe(element);
    return () => {
      observer.disconnect();
      plot.destroy();
    };
  }, [chart, since, until]);
  return <div ref={host} class="plot-canvas" role="img" aria-label={`${chart.title} over time`} />;
}
