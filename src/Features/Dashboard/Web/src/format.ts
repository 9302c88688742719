const trim = (value: number): string => `${Number(value.toFixed(value < 10 ? 2 : value < 100 ? 1 : 0))}`;

export const cores = (millicores: number): string =>
  millicores < 1000
    ? `${trim(millicores)}${millicores ? "m" : ""}`
    : `${trim(millicores / 1000)} core${millicores === 1000 ? "" : "s"}`;

export function bytes(count: number): string {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, count)) / 10));
  return `${trim(count / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

export const resources = {
  cpu: { title: "CPU", format: cores, index: 0 },
  memory: { title: "Memory", format: bytes, index: 1 },
} as const;

export const compact = new Intl.NumberFormat("en", { notation: "compact", maximumFractionDigits: 1 }).format;

export const latency = (milliseconds: number): string =>
  milliseconds < 1000 ? `${trim(milliseconds)} ms` : `${trim(milliseconds / 1000)} s`;

export function failureShare(failures: number, requests: number): string {
  const percent = (100 * failures) / Math.max(failures, requests, 1);
  return percent > 0 && percent < 0.01 ? "<0.01%" : `${trim(percent)}%`;
}

export function duration(milliseconds: number): string {
  const seconds = Math.max(0, Math.floor(milliseconds / 1000));
  if (seconds < 60) return `${seconds}s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)}m`;
  return seconds < 2 * 86400 ? `${Math.floor(seconds / 3600)}h` : `${Math.floor(seconds / 86400)}d`;
}

export const count = (number: number, noun: string): string =>
  `${number.toLocaleString("en")} ${noun}${number === 1 ? "" : "s"}`;

export const clock = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });

export const shortClock = new Intl.DateTimeFormat(undefined, { timeStyle: "short", hourCycle: "h23" });
export const calendarDay = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric" });

export const instant = (time: number): string => `${calendarDay.format(time)} ${clock.format(time)}`;

/** Without a second date on the same day, and without seconds if both ends are whole minutes. */
export function period({ since, until }: { since: number; until: number }): string {
  const time = since % 60_000 || until % 60_000 ? clock : shortClock;
  const [first, last] = [calendarDay.format(since), calendarDay.format(until)];
  return `${first} ${time.format(since)} – ${first === last ? "" : `${last} `}${time.format(until)}`;
}

/** A kind without its API group. */
export const kindName = (id: string): string => id.split(".")[0] ?? id;

/** kubectl's column titles in sentence case. */
export const columnTitle = (name: string): string =>
  (name.charAt(0) + name.slice(1).toLowerCase()).replace(/\b(ip|os|cidr)\b/gi, (word) => word.toUpperCase());

/** Shows control characters and bidirectional overrides, which could hide or reorder text. */
export const printable = (text: string): string =>
  text.replace(/[^\P{Cc}\n\t]|[\u202a-\u202e\u2066-\u2069]/gu, (character) => {
    const code = character.charCodeAt(0);
    return code < 0x20 ? String.fromCharCode(0x2400 + code) : `\\u${code.toString(16).padStart(4, "0")}`;
  });

// biome-ignore lint/suspicious/noControlCharactersInRegex: these are ANSI colour codes
const colorCodes = /\x1b\[[\d;]*m/g;

export const logText = (line: string): string => printable(line.replace(colorCodes, "").replace(/\r$/, ""));

export const sum = <T>(items: readonly T[], value: (item: T) => number): number =>
  items.reduce((total, item) => total + value(item), 0);

export function groupBy<T>(items: readonly T[], keyOf: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const group = groups.get(keyOf(item));
    if (group) group.push(item);
    else groups.set(keyOf(item), [item]);
  }
  return groups;
}

export const compareText = new Intl.Collator("en", { numeric: true }).compare;

/** Whether each word of a filter occurs in the text. */
export function matcher(filter: string): (text: string) => boolean {
  const words = filter.toLowerCase().split(/\s+/).filter(Boolean);
  return (text) => words.every((word) => text.toLowerCase().includes(word));
}
