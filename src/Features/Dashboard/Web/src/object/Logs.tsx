import { ScrollText } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { follow } from "../api/socket";
import type { Failure } from "../api/types";
import { Check, Filter } from "../components/Layout";
import { Empty, Failed, Loading, Notice } from "../components/States";
import { clock, count, logText } from "../format";
import { useParameter } from "../route";

interface Line {
  id: number;
  pod: string;
  time: number;
  text: string;
}

interface Log {
  lines: Line[];
  /** By pod. A stream that is not listed has not responded yet. */
  streams: Record<string, "open" | "ended" | Failure>;
}

const maxLines = 5000;
const maxLineLength = 10_000;
const renderedLines = 1000;
const batchMilliseconds = 100;

let lastId = 0;

function parse(pod: string, line: string): Line {
  const space = line.indexOf(" ");
  const text = line.slice(space + 1);
  const shown = text.length > maxLineLength ? `${text.slice(0, maxLineLength)}…` : text;
  return { id: ++lastId, pod, time: Date.parse(line.slice(0, space)) || Date.now(), text: logText(shown) };
}

/** The merged logs of one container in several pods. */
function useLog(namespace: string, pods: string, container: string, previous: boolean, run: string): Log {
  const [shown, setShown] = useState<Log>({ lines: [], streams: {} });
  // biome-ignore lint/correctness/useExhaustiveDependencies: a new run needs a new stream
  useLayoutEffect(() => {
    const names = pods.split(" ").filter(Boolean);
    const streams: Log["streams"] = {};
    let lines: Line[] = [];
    let timer: ReturnType<typeof setTimeout> | undefined;
    const publish = () => {
      timer ??= setTimeout(() => {
        timer = undefined;
        lines = (names.length > 1 ? lines.sort((a, b) => a.time - b.time) : lines).slice(-maxLines);
        setShown({ lines: [...lines], streams: { ...streams } });
      }, batchMilliseconds);
    };
    setShown({ lines: [], streams: {} });
    const stops = names.map((name) => {
      let partial = "";
      const tail = Math.floor(maxLines / names.length);
      return follow(
        "logs",
        { kind: "Pod", namespace, name, container, previous, tail },
        {
          data(text, isFirst) {
            if (isFirst) [lines, partial] = [lines.filter((line) => line.pod !== name), ""];
            const complete = (partial + text).split("\n");
            partial = complete.pop()?.slice(0, 2 * maxLineLength) ?? "";
            for (const line of complete) lines.push(parse(name, line));
            streams[name] = "open";
            publish();
          },
          end(failure) {
            if (partial) lines.push(parse(name, partial));
            partial = "";
            streams[name] = failure ?? "ended";
            publish();
          },
        },
      );
    });
    return () => {
      clearTimeout(timer);
      for (const stop of stops) stop();
    };
  }, [namespace, pods, container, previous, run]);
  return shown;
}

function highlight(text: string, pattern?: RegExp): ComponentChildren {
  if (!pattern) return text;
  let offset = 0;
  return text.split(pattern).map((part, index) => {
    offset += part.length;
    return index % 2 ? <mark key={offset}>{part}</mark> : part;
  });
}

interface Props {
  namespace: string;
  pods: string[];
  container: string;
  /** Changes when a container starts. */
  run: string;
  /** The controls that choose the container. */
  children: ComponentChildren;
}

export function Logs({ namespace, pods, container, run, children }: Props) {
  const [previous, setPrevious] = useParameter("previous");
  const [search] = useParameter("q");
  const [limit, setLimit] = useState(renderedLines);
  const { lines, streams } = useLog(namespace, pods.join(" "), container, previous === "true", run);
  const pattern = useMemo(
    () => (search ? new RegExp(`(${search.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")})`, "i") : undefined),
    [search],
  );
  const matching = pattern ? lines.filter((line) => pattern.test(line.text)) : lines;
  const states = Object.values(streams);
  const failure = states.find((state) => typeof state === "object");

  const scroller = useRef<HTMLDivElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    if (isAtEnd.current) scroller.current?.scrollTo(0, scroller.current.scrollHeight);
  });

  function body() {
    if (pods.length === 0) return <Empty title="No pods" icon={ScrollText} />;
    if (lines.length === 0 && failure) return <Failed failure={failure} />;
    if (states.length === 0) return <Loading />;
    if (matching.length === 0)
      return <Empty title={search ? `No line contains “${search}”` : "The log is empty"} icon={ScrollText} />;
    return (
      <div
        ref={scroller}
        class="log"
        role="log"
        aria-live="off"
        // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls by keyboard
        tabIndex={0}
        onScroll={({ currentTarget: { scrollTop, scrollHeight, clientHeight } }) => {
          isAtEnd.current = scrollHeight - scrollTop - clientHeight < 30;
        }}
      >
        {matching.length > limit && (
          <button type="button" class="small" onClick={() => setLimit(maxLines)}>
            Show {count(matching.length - limit, "earlier line")}
          </button>
        )}
        {matching.slice(-limit).map((line) => (
          <div key={line.id}>
            <time>{clock.format(line.time)}</time>
            {pods.length > 1 && <span class="source">{line.pod.split("-").at(-1)}</span>}
            <span>{highlight(line.text, pattern)}</span>
          </div>
        ))}
      </div>
    );
  }

  return (
    <section class="card fill">
      <div class="toolbar">
        <Filter label="Search the log" />
        {children}
        <Check checked={previous === "true"} onChange={(checked) => setPrevious(checked ? "true" : "")}>
          Previous run
        </Check>
        <span class="muted end">
          {search && `${matching.length} of `}
          {count(lines.length, "line")} · {states.includes("open") ? "following" : "ended"}
        </span>
      </div>
      {failure && lines.length > 0 && <Notice tone="warning">{failure.message}</Notice>}
      {body()}
    </section>
  );
}
