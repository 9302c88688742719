import { structuredPatch } from "diff";
import { useMemo } from "preact/hooks";
import type { Diff } from "../api/types";
import { kindName, printable } from "../format";

/** A diff of two large, unrelated texts takes quadratic time. */
const timeoutMilliseconds = 500;

interface Line {
  key: string;
  sign: string;
  text: string;
  before?: number;
  after?: number;
}

function linesOf({ before, after }: Diff): Line[] {
  const all = (text: string, sign: string) => text.split("\n").map((line) => sign + line);
  const hunks = structuredPatch("", "", before, after, "", "", { context: 3, timeout: timeoutMilliseconds })?.hunks ?? [
    { oldStart: 1, newStart: 1, lines: [...all(before, "-"), ...all(after, "+")] },
  ];
  return hunks.flatMap(({ oldStart, newStart, lines }, hunk) => [
    ...(hunk > 0 ? [{ key: `${hunk}`, sign: "@", text: "⋯" }] : []),
    ...lines.map((line, index) => ({
      key: `${hunk}.${index}`,
      sign: line.charAt(0),
      text: line.slice(1),
      before: line.startsWith("+") ? undefined : oldStart++,
      after: line.startsWith("-") ? undefined : newStart++,
    })),
  ]);
}

const classes: Record<string, string> = { "+": "added", "-": "removed", "@": "gap" };

export function DiffView({ diff }: { diff: Diff }) {
  const lines = useMemo(() => linesOf(diff), [diff]);
  return (
    <figure class="diff">
      <figcaption>
        <span class="muted">{kindName(diff.kind)}</span> <strong>{diff.name}</strong>{" "}
        <span class="muted">{diff.action !== "changed" && diff.action}</span>
      </figcaption>
      <div class="diff-lines">
        {lines.map((line) => (
          <div key={line.key} class={classes[line.sign]}>
            <span class="number">{line.before}</span>
            <span class="number">{line.after}</span>
            <span class="sign">{line.sign !== "@" && line.sign}</span>
            <span>{printable(line.text)}</span>
          </div>
        ))}
      </div>
    </figure>
  );
}
