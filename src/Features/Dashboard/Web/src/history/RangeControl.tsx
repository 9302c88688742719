import { CalendarRange } from "lucide-preact";
import { useState } from "preact/hooks";
import type { Interval } from "../api/types";
import { Dialog } from "../components/Dialog";
import { Segments } from "../components/Layout";
import { Notice } from "../components/States";
import { period } from "../format";
import { minute, presets, setRange, useRange } from "../range";

/** The value of a datetime-local input. */
const localText = (time: number) =>
  new Date(time - new Date(time).getTimezoneOffset() * minute).toISOString().slice(0, 16);

function CustomRange({ initial, onClose }: { initial: Interval; onClose(): void }) {
  const [from, setFrom] = useState(localText(initial.since));
  const [to, setTo] = useState(localText(initial.until));
  const [since, until] = [Date.parse(from), Date.parse(to)];
  const isValid = since >= 0 && since < until;
  const submit = (event: Event) => {
    event.preventDefault();
    setRange({ since, until });
    onClose();
  };
  return (
    <Dialog label="Custom time range" class="custom-range" onClose={onClose}>
      <form onSubmit={submit}>
        <header>
          <h2>Custom time range</h2>
        </header>
        <div class="dialog-body">
          <label>
            From
            <input type="datetime-local" value={from} onInput={(event) => setFrom(event.currentTarget.value)} />
          </label>
          <label>
            To
            <input type="datetime-local" value={to} onInput={(event) => setTo(event.currentTarget.value)} />
          </label>
          {!isValid && <Notice tone="warning">Give a start, and an end that is later.</Notice>}
        </div>
        <footer>
          <button type="button" onClick={onClose}>
            Cancel
          </button>
          <button type="submit" class="primary" disabled={!isValid}>
            Show
          </button>
        </footer>
      </form>
    </Dialog>
  );
}

export function RangeControl() {
  const { range, name } = useRange();
  const [isChoosing, setChoosing] = useState(false);
  const shown = "last" in range ? { since: Date.now() - range.last, until: Date.now() } : range;
  const options = {
    live: "Live",
    ...Object.fromEntries([...presets.keys()].map((preset) => [preset, preset])),
    custom: (
      <>
        <CalendarRange size={14} /> {name === "custom" ? period(shown) : "Custom"}
      </>
    ),
  };
  return (
    <>
      <Segments
        label="Time range"
        options={options}
        value={name}
        onChange={(next) => (next === "custom" ? setChoosing(true) : setRange(next === "live" ? undefined : next))}
      />
      {isChoosing && <CustomRange initial={shown} onClose={() => setChoosing(false)} />}
    </>
  );
}
