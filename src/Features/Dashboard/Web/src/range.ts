// The time range of all views, and the interval that is selected on a plot. Both are in the URL.
import type { Interval, TimeRange } from "./api/types";
import { pushQuery, useRoute } from "./route";

export const minute = 60_000;
export const hour = 60 * minute;
export const day = 24 * hour;

export const presets = new Map([
  ["1h", hour],
  ["6h", 6 * hour],
  ["24h", day],
  ["7d", 7 * day],
  ["14d", 14 * day],
]);

export const liveMilliseconds = 15 * minute;

/** As Unix seconds, rounded outwards. */
export const encode = ({ since, until }: Interval): string => `${Math.floor(since / 1000)}-${Math.ceil(until / 1000)}`;

function decode(text: string | null): Interval | undefined {
  const [, since = 0, until = 0] = (/^(\d{1,10})-(\d{1,10})$/.exec(text ?? "") ?? []).map(
    (part) => Number(part) * 1000,
  );
  return since < until ? { since, until } : undefined;
}

/** A range that cannot be read counts as live. */
export function useRange(): { range: TimeRange; name: string; isLive: boolean } {
  const text = useRoute().query.get("range") ?? "";
  const [last, custom] = [presets.get(text), decode(text)];
  if (last) return { range: { last }, name: text, isLive: false };
  if (custom) return { range: custom, name: "custom", isLive: false };
  return { range: { last: liveMilliseconds }, name: "live", isLive: true };
}

export const useSelection = (): Interval | undefined => decode(useRoute().query.get("selected"));

/** The parameters of the panel below the plots, which belong to one selection. */
const unselected = { selected: undefined, pod: undefined, change: undefined };

export const select = (interval?: Interval): void =>
  pushQuery({ ...unselected, selected: interval && encode(interval) });

export const setRange = (range?: string | Interval): void =>
  pushQuery({ ...unselected, range: typeof range === "object" ? encode(range) : range });

/** The interval with time on both sides, in whole minutes. It does not reach into the future. */
export function widen({ since, until }: Interval, margin: number): Interval {
  const end = Math.min(until + margin, Math.max(since + 1, Date.now()));
  return { since: Math.floor((since - margin) / minute) * minute, until: Math.ceil(end / minute) * minute };
}

export const contains = ({ since, until }: Interval, time: number): boolean => since <= time && time < until;

/** Where a time lies in an interval, from 0 to 1. */
export const fractionOf = ({ since, until }: Interval, time: number): number =>
  Math.min(1, Math.max(0, (time - since) / (until - since)));

/** The CSS position of an interval on a plot's time axis. */
export function placeOn(axis: Interval, { since, until }: Interval): { left: string; width: string } {
  const [left, right] = [fractionOf(axis, since), fractionOf(axis, until)];
  return { left: `${100 * left}%`, width: `${100 * (right - left)}%` };
}
