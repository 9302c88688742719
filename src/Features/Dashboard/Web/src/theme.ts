import { Store } from "./store";

export const themes = ["system", "light", "dark"] as const;
export type Theme = (typeof themes)[number];

export const theme = new Store<Theme>(themes.find((each) => each === localStorage.getItem("theme")) ?? "system");

export function applyTheme(chosen = theme.value): void {
  theme.value = chosen;
  localStorage.setItem("theme", chosen);
  document.documentElement.dataset.theme = chosen;
}

/** Lets the style sheets that libraries generate pass the content security policy. */
export const styleNonce = document.querySelector<HTMLElement>("link[nonce]")?.nonce ?? "";
