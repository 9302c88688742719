import type { ComponentChildren } from "preact";
import { useNow } from "../api/hooks";
import type { Health, Ref } from "../api/types";
import { duration, kindName } from "../format";
import { objectLink } from "../route";

const words: Record<Health, string> = {
  ok: "Healthy",
  progress: "Progressing",
  warning: "Degraded",
  error: "Failing",
  idle: "Inactive",
};

export const severity: Record<Health, number> = { error: 0, warning: 1, progress: 2, ok: 3, idle: 4 };

export const healthWord = (health: Health | null): string => (health ? words[health] : "");

export function Badge({ health, children }: { health: Health | null; children?: ComponentChildren }) {
  return <span class={`badge ${health ?? "idle"}`}>{children ?? healthWord(health)}</span>;
}

export function Dot({ health }: { health: Health }) {
  return <span class={`dot ${health}`} role="img" aria-label={words[health]} title={words[health]} />;
}

/** With `behind` it has two lanes, such as what is requested above what is used. */
export function Meter(props: { total: number; value: number; behind?: number; health?: Health | null }) {
  const width = (part: number) => ({ width: `${props.total > 0 ? Math.min(100, (100 * part) / props.total) : 0}%` });
  return (
    <span class={`meter ${props.health ?? ""} ${props.behind === undefined ? "" : "double"}`} aria-hidden="true">
      {props.behind !== undefined && <span class="behind" style={width(props.behind)} />}
      <span style={width(props.value)} />
    </span>
  );
}

export function Age({ time, suffix = "" }: { time: number | null; suffix?: string }) {
  const now = useNow();
  if (time === null || Number.isNaN(time)) return null;
  return (
    <time class="muted" title={new Date(time).toString()}>
      {duration(now - time)}
      {suffix}
    </time>
  );
}

export function ObjectLink({ to, tab, withKind }: { to: Ref; tab?: string; withKind?: boolean }) {
  return (
    <a class="object-link" href={objectLink(to, tab)}>
      {withKind && <span class="kind">{kindName(to.kind)} </span>}
      {to.name}
    </a>
  );
}
