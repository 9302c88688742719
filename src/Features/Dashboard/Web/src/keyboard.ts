import { destinations } from "./navigation";
import { link } from "./route";

/** Moves the focus to the first link or button of the next or previous row. */
function step(direction: 1 | -1): void {
  const rows = [...document.querySelectorAll("main [data-row]")].filter((row) => row.querySelector("a, button"));
  const current = rows.findIndex((row) => row.contains(document.activeElement));
  rows[Math.max(0, current + direction)]?.querySelector<HTMLElement>("a, button")?.focus();
}

/** @returns What removes the shortcuts again. */
export function listenForShortcuts(openPalette: () => void): () => void {
  let previous = "";
  const listener = (event: KeyboardEvent) => {
    const target = event.target instanceof HTMLElement ? event.target : undefined;
    if (event.defaultPrevented || document.querySelector("dialog[open]")) return;
    if (event.key === "k" && (event.ctrlKey || event.metaKey)) {
      event.preventDefault();
      return openPalette();
    }
    if (event.key === "Enter" && target?.matches("[data-filter]")) {
      event.preventDefault(); // or it would follow the link that gets the focus
      return step(1);
    }
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    if (target?.isContentEditable || target?.matches("input, textarea, select")) return;
    const destination = previous === "g" && destinations.find((each) => each.key === event.key);
    previous = event.key;
    if (destination) location.hash = link(destination.path);
    else if (event.key === "j") step(1);
    else if (event.key === "k") step(-1);
    else if (event.key === "/") {
      event.preventDefault();
      document.querySelector<HTMLElement>("[data-filter]")?.focus();
    }
  };
  addEventListener("keydown", listener);
  return () => removeEventListener("keydown", listener);
}
