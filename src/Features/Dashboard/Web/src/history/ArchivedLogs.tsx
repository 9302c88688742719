// The last log lines of a time range, also of pods that are gone.
import { RotateCw, ScrollText, Skull, X } from "lucide-preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { useFold, useList } from "../api/hooks";
import type { LogLine, Mark, Message, OomKill, Ref, TimeRange } from "../api/types";
import { Filter } from "../components/Layout";
import { Empty, Notice, Pending } from "../components/States";
import { compareText, count, instant, logText, printable } from "../format";
import { useParameter } from "../route";
import { atLimit, endOfKill } from "./marks";
import { hasLogs, namespaceOf } from "./subjects";

const tail = 1000;

/** Each search reads files on all nodes, so it waits for a pause in the typing. */
const typingMilliseconds = 400;

interface Props {
  of: Ref;
  range: TimeRange;
  /** The OOM kills among them are shown between the lines. */
  marks?: Mark[];
  /** Searched first if the subject has no namespace. */
  suggestedNamespace?: string;
}

type Row = { key: string; time: number } & ({ line: LogLine } | { kill: OomKill });

function useDebounced(text: string): string {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), typingMilliseconds);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
}

const append = (all: Message<"searchLogs"> | undefined, batch: Message<"searchLogs">) => ({
  lines: [...(all?.lines ?? []), ...batch.lines],
  gaps: [...new Set([...(all?.gaps ?? []), ...batch.gaps])],
  done: batch.done,
});

const inLocalTime = (gap: string) => gap.replace(/\d{4}-\d\d-\d\dT[\d:]{8}Z/g, (time) => instant(Date.parse(time)));

/**
 * Where a kill belongs among the lines, if one of its container precedes it. Its time is in whole seconds, and the next
 * run may start in the same second.
 */
function timeAmong(lines: LogLine[], kill: OomKill): number | undefined {
  const end = endOfKill(kill.time);
  const own = lines.filter((line) => line.pod === kill.pod && line.container === kill.container && line.time < end);
  const run = (own.findLast((line) => line.time < end - 1000) ?? own[0])?.run;
  return run === undefined ? undefined : (own.find((line) => line.run > run && line.time >= end - 1000)?.time ?? end);
}

function rowsOf(lines: LogLine[], marks: Mark[]): Row[] {
  const kills = marks
    .filter((mark) => mark.type === "oomKill")
    .flatMap((kill, index) => {
      const time = timeAmong(lines, kill);
      return time === undefined ? [] : [{ key: `kill ${index}`, time, kill }];
    });
  const rows = lines.map((line, index) => ({ key: `${index}`, time: line.time, line }));
  return [...kills, ...rows].sort((a, b) => a.time - b.time);
}

function Lines({ lines, marks, onPod }: { lines: LogLine[]; marks: Mark[]; onPod(pod: string): void }) {
  const scroller = useRef<HTMLDivElement>(null);
  const rows = useMemo(() => rowsOf(lines, marks), [lines, marks]);
  const hasContainers = useMemo(() => new Set(lines.map((line) => line.container)).size > 1, [lines]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: new lines start at their end
  useLayoutEffect(() => {
    scroller.current?.scrollTo(0, scroller.current.scrollHeight);
  }, [lines]);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls by keyboard
    <div ref={scroller} class="log" role="log" aria-live="off" tabIndex={0}>
      {rows.map((row) =>
        "kill" in row ? (
          <p key={row.key} class="kill error">
            <Skull size={13} /> Container {row.kill.container} of {row.kill.pod} was OOM-killed{atLimit(row.kill)}
          </p>
        ) : (
          <div key={row.key}>
            <time>{instant(row.time)}</time>
            <button
              type="button"
              class="source"
              tabIndex={-1}
              title="Show only this pod"
              onClick={() => onPod(row.line.pod)}
            >
              {row.line.pod}
              {hasContainers && `/${row.line.container}`}
            </button>
            <span>{logText(row.line.text)}</span>
          </div>
        ),
      )}
    </div>
  );
}

/** A search covers one namespace. */
function NamespaceChoice({ value, onChange }: { value: string; onChange(name: string): void }) {
  const names = [...new Set([value, ...useList("Namespace", "").rows.map((row) => row.name)])].sort(compareText);
  return (
    <select aria-label="Namespace of the logs" value={value} onChange={(event) => onChange(event.currentTarget.value)}>
      {names.map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
}

export function ArchivedLogs({ of, range, marks = [], suggestedNamespace = "default" }: Props) {
  const [chosen, setNamespace] = useParameter("logs", suggestedNamespace);
  const [pod, setPod] = useParameter("pod");
  const pattern = useDebounced(useParameter("grep")[0]);
  const [attempt, setAttempt] = useState(0);
  const namespace = namespaceOf(of) || chosen;
  const whole = hasLogs(of.kind) ? { kind: of.kind, name: of.name } : { kind: "", name: "" };
  const scope = pod ? { kind: "Pod", name: pod } : whole;
  const { data, failure } = useFold("searchLogs", { ...scope, namespace, ...range, pattern, tail }, append, attempt);
  const lines = data?.lines ?? [];
  return (
    <section class="card fill archived" aria-label="Logs">
      <div class="toolbar">
        <h2>{whole.kind ? "Logs" : `Logs of all pods in ${namespaceOf(of)}`}</h2>
        {!namespaceOf(of) && <NamespaceChoice value={chosen} onChange={setNamespace} />}
        <Filter label="Regular expression" parameter="grep" />
        {pod && (
          <button type="button" title="Show all pods" onClick={() => setPod("")}>
            {pod} <X size={14} />
          </button>
        )}
        <span class="muted end" role="status">
          {data?.done
            ? `${lines.length < tail ? "" : "The last "}${count(lines.length, "line")}`
            : !failure && "Searching…"}
        </span>
        <button type="button" class="icon" aria-label="Search again" onClick={() => setAttempt(attempt + 1)}>
          <RotateCw size={14} />
        </button>
      </div>
      {data && data.gaps.length > 0 && (
        <Notice tone="warning">{printable(data.gaps.map(inLocalTime).join("\n"))}</Notice>
      )}
      {failure && lines.length > 0 && <Notice tone="warning">{printable(failure.message)}</Notice>}
      {lines.length > 0 ? (
        <Lines lines={lines} marks={marks} onPod={setPod} />
      ) : data?.done ? (
        <Empty title={pattern ? `No line matches “${pattern}”` : "No lines were found"} icon={ScrollText} />
      ) : (
        <Pending failure={failure} />
      )}
    </section>
  );
}
