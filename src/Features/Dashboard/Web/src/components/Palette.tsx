import { Search } from "lucide-preact";
import { useState } from "preact/hooks";
import { useCall, useList, useNamespace } from "../api/hooks";
import type { Row } from "../api/types";
import { matcher } from "../format";
import { destinations } from "../navigation";
import { link, objectLink } from "../route";
import { useWorkloads } from "../views/Workloads";
import { Dialog } from "./Dialog";

interface Choice {
  title: string;
  detail: string;
  href(): string;
}

const maxChoices = 10;

const objectChoice = (kind: string, { namespace, name }: Row): Choice => ({
  title: name,
  detail: namespace ? `${kind} in ${namespace}` : kind,
  href: () => objectLink({ kind, namespace, name }),
});

/** Jumps to a view, an object or a kind by a part of its name. */
export function Palette({ onClose }: { onClose(): void }) {
  const namespace = useNamespace();
  const [text, setText] = useState("");
  const [position, setPosition] = useState(0);
  const matches = matcher(text);
  const choices: Choice[] = [
    ...destinations.map(({ title, key, path }) => ({ title, detail: `g ${key}`, href: () => link(path) })),
    ...useWorkloads(namespace).rows.map((row) => objectChoice(row.kind, row)),
    ...useList("Node", "").rows.map((row) => objectChoice("Node", row)),
    ...useList("Service", namespace).rows.map((row) => objectChoice("Service", row)),
    ...(useCall("kinds", {}).data ?? []).map(({ id, kind, group }) => ({
      title: kind,
      detail: `Kind ${group}`,
      href: () => link(["kinds", id]),
    })),
    ...useList("Pod", namespace).rows.map((row) => objectChoice("Pod", row)),
  ]
    .filter((choice) => matches(`${choice.title} ${choice.detail}`))
    .slice(0, maxChoices);

  function onKeyDown(event: KeyboardEvent) {
    const move = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const chosen = event.key === "Enter" && choices[position];
    if (move || chosen) event.preventDefault();
    if (move) setPosition((position + move + choices.length) % Math.max(1, choices.length));
    if (!chosen) return;
    location.hash = chosen.href();
    onClose();
  }

  return (
    <Dialog label="Search" class="palette" onClose={onClose}>
      <label>
        <Search size={17} />
        <input
          role="combobox"
          aria-label="Search views, objects and kinds"
          aria-expanded="true"
          aria-controls="choices"
          aria-activedescendant={`choice-${position}`}
          placeholder="Search views, objects and kinds"
          value={text}
          onKeyDown={onKeyDown}
          onInput={(event) => {
            setText(event.currentTarget.value);
            setPosition(0);
          }}
        />
      </label>
      <div id="choices" role="listbox">
        {choices.map((choice, index) => (
          <a
            key={choice.href()}
            id={`choice-${index}`}
            role="option"
            aria-selected={index === position}
            tabIndex={-1}
            href={choice.href()}
            onClick={onClose}
          >
            {choice.title} <span class="muted">{choice.detail}</span>
          </a>
        ))}
        {choices.length === 0 && <p class="muted">Nothing matches.</p>}
      </div>
      <footer class="muted">
        <kbd>↑</kbd> <kbd>↓</kbd> select · <kbd>Enter</kbd> open · in a view: <kbd>/</kbd> filter · <kbd>j</kbd>{" "}
        <kbd>k</kbd> rows
      </footer>
    </Dialog>
  );
}
