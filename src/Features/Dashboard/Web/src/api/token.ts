import { readRoute } from "../route";

const prefix = "#token=";

/** Moves the token of the launch link into this origin's storage, so that links to views hold none. */
export function takeToken(): string {
  if (location.hash.startsWith(prefix)) {
    localStorage.setItem("token", location.hash.slice(prefix.length).replace(/[^0-9a-f]/g, ""));
    history.replaceState(null, "", "#/");
    readRoute();
  }
  return localStorage.getItem("token") ?? "";
}

// The link of a new launch was opened, in this tab or in another one.
addEventListener("hashchange", () => location.hash.startsWith(prefix) && location.reload());
addEventListener("storage", (event) => event.key === "token" && location.reload());
