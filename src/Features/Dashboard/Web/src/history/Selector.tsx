// The layer of a plot on which a pointer or the keyboard moves a cursor and selects an interval.
import { useState } from "preact/hooks";
import type { Interval } from "../api/types";
import { fractionOf, placeOn, select, useSelection } from "../range";

interface Props {
  label: string;
  axis: Interval;
  /** A selection covers whole points of this length, so that it holds all that a spike stands for. */
  step: number;
  /** The time of the highest value. */
  peak: number;
  cursor?: number;
  /** The values at the cursor, for screen readers. */
  reading: string;
  onCursor(time?: number): void;
}

/** An arrow key moves by this share of the axis, and a click selects as much on each side. */
const stride = 1 / 60;

export function Selector({ label, axis, step, peak, cursor, reading, onCursor }: Props) {
  const selected = useSelection();
  const [anchor, setAnchor] = useState<number>();
  const length = axis.until - axis.since;
  const clamp = (time: number) => Math.min(axis.until - 1, Math.max(axis.since, time));

  function between(from: number, to: number): Interval {
    const margin = Math.abs(to - from) < (length * stride) / 2 ? length * stride : 0;
    const [since, until] = [clamp(Math.min(from, to) - margin), clamp(Math.max(from, to) + margin)];
    return { since: Math.floor(since / step) * step, until: (Math.floor(until / step) + 1) * step };
  }

  function finish(time: number) {
    select(between(anchor ?? time, time));
    setAnchor(undefined);
  }

  function timeAt({ clientX, currentTarget }: { clientX: number; currentTarget: HTMLElement }): number {
    const { left, width } = currentTarget.getBoundingClientRect();
    return clamp(axis.since + (length * (clientX - left)) / width);
  }

  function onKeyDown(event: KeyboardEvent) {
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    const [now, move] = [cursor ?? peak, Math.max(step, length * stride)];
    const targets = { ArrowLeft: now - move, ArrowRight: now + move, Home: axis.since, End: axis.until };
    if (event.key in targets) {
      setAnchor(event.shiftKey ? (anchor ?? now) : undefined);
      onCursor(clamp(targets[event.key as keyof typeof targets]));
    } else if (event.key === "Enter") finish(now);
    else if (event.key === "Escape") anchor === undefined ? select() : setAnchor(undefined);
    else return;
    event.preventDefault();
  }

  function leave() {
    setAnchor(undefined);
    onCursor(undefined);
  }

  const shown = anchor !== undefined && cursor !== undefined && anchor !== cursor ? between(anchor, cursor) : selected;
  return (
    <div
      class="plot-area selector"
      role="slider"
      tabIndex={0}
      aria-label={`${label}: arrows move, Shift extends, Enter selects`}
      aria-valuemin={axis.since}
      aria-valuemax={axis.until}
      aria-valuenow={Math.round(cursor ?? peak)}
      aria-valuetext={reading}
      onPointerDown={(event) => {
        if (event.button !== 0) return;
        event.currentTarget.setPointerCapture(event.pointerId);
        setAnchor(timeAt(event));
        onCursor(timeAt(event));
      }}
      onPointerMove={(event) => onCursor(timeAt(event))}
      onPointerUp={(event) => anchor !== undefined && finish(timeAt(event))}
      onPointerLeave={leave}
      onFocus={() => onCursor(cursor ?? clamp(peak))}
      onBlur={leave}
      onKeyDown={onKeyDown}
    >
      {shown && shown.until > axis.since && shown.since < axis.until && (
        <span class="selected" style={placeOn(axis, shown)} />
      )}
      {cursor !== undefined && <span class="cursor" style={{ left: `${100 * fractionOf(axis, cursor)}%` }} />}
    </div>
  );
}
