import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { yaml } from "@codemirror/lang-yaml";
import { foldGutter, HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { search, searchKeymap } from "@codemirror/search";
import { EditorState, Transaction } from "@codemirror/state";
import { EditorView, highlightActiveLine, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { useLayoutEffect, useRef } from "preact/hooks";
import { styleNonce } from "../theme";

const highlighting = HighlightStyle.define([
  { tag: tags.propertyName, color: "var(--accent-text)" },
  { tag: tags.string, color: "var(--ok-text)" },
  { tag: [tags.comment, tags.punctuation, tags.separator], color: "var(--muted)" },
]);

const theme = EditorView.theme({
  "&": { height: "100%", fontSize: "12.5px" },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { fontFamily: "var(--mono)", lineHeight: "1.6" },
  ".cm-content": { caretColor: "var(--text)", padding: "10px 0" },
  ".cm-gutters": { background: "var(--surface)", color: "var(--muted)", border: "none", paddingLeft: "8px" },
  ".cm-activeLine": { background: "var(--hover)" },
  ".cm-panels": { background: "var(--sunken)", color: "var(--text)" },
  ".cm-button, .cm-textfield": { background: "var(--surface)", border: "1px solid var(--border)" },
});

/** Without `onInput` it is read-only. Tab leaves it, so that it is no keyboard trap. */
export function Editor({ text, onInput }: { text: string; onInput?(text: string): void }) {
  const host = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView | undefined>(undefined);
  const latest = useRef(onInput);
  latest.current = onInput;
  const isReadOnly = !onInput;

  useLayoutEffect(() => {
    const created = new EditorView({
      parent: host.current ?? undefined,
      extensions: [
        EditorView.cspNonce.of(styleNonce),
        EditorView.contentAttributes.of({ "aria-label": "YAML" }),
        EditorView.updateListener.of((update) => update.docChanged && latest.current?.(update.state.doc.toString())),
        EditorState.readOnly.of(isReadOnly),
        isReadOnly ? [] : [history(), highlightActiveLine()],
        keymap.of([...defaultKeymap, ...historyKeymap, ...searchKeymap]),
        [lineNumbers(), foldGutter(), highlightSpecialChars(), search({ top: true })],
        [yaml(), syntaxHighlighting(highlighting), theme],
      ],
    });
    view.current = created;
    if (!isReadOnly) created.focus();
    return () => created.destroy();
  }, [isReadOnly]);

  // Replaces only the part that differs, so that a live update keeps the scroll position and the selection.
  useLayoutEffect(() => {
    const shown = view.current?.state.doc.toString() ?? "";
    if (shown === text) return;
    let [from, tail] = [0, 0];
    const shorter = Math.min(shown.length, text.length);
    while (from < shorter && shown[from] === text[from]) from++;
    while (from + tail < shorter && shown.at(-1 - tail) === text.at(-1 - tail)) tail++;
    view.current?.dispatch({
      changes: { from, to: shown.length - tail, insert: text.slice(from, text.length - tail) },
      annotations: Transaction.addToHistory.of(false),
    });
  });

  return <div ref={host} class="editor" />;
}
