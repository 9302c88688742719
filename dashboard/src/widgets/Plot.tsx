import { useLayoutEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import type { Amounts } from "../api/types";
import { clock } from "../format";

interface Props {
  seconds: number[];
  values: number[];
  resource: keyof Amounts;
  format(value: number): string;
}

// A canvas does not follow the theme, so these suit both.
const colors = { cpu: "#6e6ef5", memory: "#14a89a", text: "#838b9e", grid: "#838b9e26" };
const minSpanSeconds = 60;

/** A longer pause between two samples is a gap in the line. */
const maxPauseSeconds = 30;

const binarySteps = Array.from({ length: 50 }, (_, power) => 2 ** power);

function withGaps(seconds: number[], values: number[]): uPlot.AlignedData {
  const points = seconds.flatMap((time, index): [number, number | null][] => {
    const point: [number, number | null] = [time, values[index] ?? null];
    return time - (seconds[index - 1] ?? time) > maxPauseSeconds ? [[time - 1, null], point] : [point];
  });
  return [points.map(([time]) => time), points.map(([, value]) => value)];
}

export function Plot({ seconds, values, resource, format }: Props) {
  const host = useRef<HTMLDivElement>(null);
  const tip = useRef<HTMLSpanElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);

  useLayoutEffect(() => {
    const element = host.current;
    if (!element) return undefined;
    const size = () => ({ width: element.clientWidth, height: element.clientHeight });
    const axis = { stroke: colors.text, font: "11px Inter, sans-serif", ticks: { show: false } };
    const showTip = ({ cursor, data }: uPlot) => {
      const [time, value] = [data[0][cursor.idx ?? -1], data[1]?.[cursor.idx ?? -1]];
      if (tip.current)
        tip.current.textContent = time && value != null ? `${clock.format(time * 1000)} · ${format(value)}` : "";
    };
    const created = new uPlot(
      {
        ...size(),
        padding: [12, 24, 0, 0],
        legend: { show: false },
        cursor: { y: false, drag: { x: false } },
        hooks: { setCursor: [showTip] },
        scales: {
          x: { range: (_, min, max) => [Math.min(min, max - minSpanSeconds), max] },
          y: { range: (_, __, max) => [0, Math.max(max * 1.25, 4)] },
        },
        axes: [
          {
            ...axis,
            size: 28,
            space: 90,
            grid: { show: false },
            values: (_, ticks) => ticks.map((tick) => clock.format(tick * 1000)),
          },
          {
            ...axis,
            size: 72,
            grid: { stroke: colors.grid, width: 1 },
            incrs: resource === "memory" ? binarySteps : undefined,
            values: (_, ticks) => ticks.map(format),
          },
        ],
        series: [{}, { stroke: colors[resource], fill: `${colors[resource]}22`, width: 2, points: { show: false } }],
      },
      [[], []],
      element,
    );
    plot.current = created;
    const observer = new ResizeObserver(() => created.setSize(size()));
    observer.observe(element);
    return () => {
      observer.disconnect();
      created.destroy();
    };
  }, [resource, format]);

  useLayoutEffect(() => plot.current?.setData(withGaps(seconds, values)), [seconds, values]);

  return (
    <>
      <div
        ref={host}
        class="plot-canvas"
        role="img"
        aria-label={`Usage over time, now ${format(values.at(-1) ?? 0)}`}
      />
      <span ref={tip} class="plot-tip" />
    </>
  );
}
