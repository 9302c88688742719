import { Search } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { useParameter } from "../route";

interface PageProps {
  title: string;
  above?: ComponentChildren;
  beside?: ComponentChildren;
  actions?: ComponentChildren;
  children: ComponentChildren;
}

export function Page({ title, above, beside, actions, children }: PageProps) {
  useEffect(() => {
    document.title = `${title} · Orchestrator`;
  }, [title]);
  return (
    <>
      <header class="page-head">
        <div>
          {above && <div class="breadcrumb">{above}</div>}
          <div class="inline">
            <h1>{title}</h1>
            {beside}
          </div>
        </div>
        <div class="inline wrap">{actions}</div>
      </header>
      {children}
    </>
  );
}

export function Card(props: { title?: string; aside?: ComponentChildren; children: ComponentChildren }) {
  return (
    <section class="card" aria-label={props.title}>
      {props.title && (
        <header>
          <h2>{props.title}</h2>
          {props.aside}
        </header>
      )}
      {props.children}
    </section>
  );
}

/** Edits a parameter of the view. The key "/" focuses it. */
export function Filter({ label = "Filter", parameter = "q" }: { label?: string; parameter?: string }) {
  const [text, setText] = useParameter(parameter);
  return (
    <label class="field">
      <Search size={15} />
      <input
        type="search"
        data-filter
        aria-label={label}
        placeholder={label}
        value={text}
        onInput={(event) => setText(event.currentTarget.value)}
      />
      <kbd>/</kbd>
    </label>
  );
}

export function Segments<T extends string>(props: {
  label: string;
  options: Record<T, ComponentChildren>;
  value: string;
  onChange(value: T): void;
}) {
  return (
    <fieldset class="segments" aria-label={props.label}>
      {(Object.keys(props.options) as T[]).map((option) => (
        <button key={option} type="button" aria-pressed={option === props.value} onClick={() => props.onChange(option)}>
          {props.options[option]}
        </button>
      ))}
    </fieldset>
  );
}

export function Check(props: { checked: boolean; onChange(checked: boolean): void; children: ComponentChildren }) {
  return (
    <label class="check">
      <input
        type="checkbox"
        checked={props.checked}
        onChange={(event) => props.onChange(event.currentTarget.checked)}
      />
      <span>{props.children}</span>
    </label>
  );
}

/** Leaves out what has no value. */
export function Facts({ facts }: { facts: [name: string, value: ComponentChildren][] }) {
  return (
    <dl class="facts">
      {facts
        .filter(([, value]) => value)
        .map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  );
}
