// The whole state of a view is in the URL's fragment, so that every view has a link.
import type { Ref } from "./api/types";
import { Store, useStore } from "./store";

export interface Route {
  path: string[];
  query: URLSearchParams;
}

type Query = Record<string, string | undefined>;

/** Stands for the namespace of a cluster-scoped object. */
const noNamespace = "-";

function decode(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment; // a mistyped link leads to "not found"
  }
}

function read(): Route {
  const [path = "", ...query] = location.hash.replace(/^#\/?/, "").split("?");
  return { path: path.split("/").filter(Boolean).map(decode), query: new URLSearchParams(query.join("?")) };
}

const route = new Store(read());
export const readRoute = (): void => {
  route.value = read();
};
addEventListener("hashchange", readRoute);

export const useRoute = (): Route => useStore(route);

function format(path: string[], query: Query): string {
  const given = Object.entries(query).filter((entry): entry is [string, string] => entry[1] !== undefined);
  const text = new URLSearchParams(given).toString();
  return `#/${path.map(encodeURIComponent).join("/")}${text && `?${text}`}`;
}

const kept = (name: string) => route.value.query.get(name) ?? undefined;

/** Keeps the selected namespace and the time range. */
export const link = (path: string[], query: Query = {}): string =>
  format(path, { ns: kept("ns"), range: kept("range"), ...query });

export const objectLink = (ref: Ref, tab?: string, query?: Query): string =>
  link(["object", ref.kind, ref.namespace || noNamespace, ref.name, ...(tab ? [tab] : [])], query);

export const refOfPath = ([, kind = "", namespace = "", name = ""]: string[]): Ref => ({
  kind,
  namespace: namespace === noNamespace ? "" : namespace,
  name,
});

/** Reads "Kind/name". */
export function refOf(target: string, namespace: string): Ref {
  const [kind = "", name = ""] = target.split("/");
  return { kind, namespace: kind === "Node" ? "" : namespace, name };
}

const changed = (changes: Query) => format(route.value.path, { ...Object.fromEntries(route.value.query), ...changes });

/** Changes parameters of this view so that Back undoes it. */
export function pushQuery(changes: Query): void {
  location.hash = changed(changes);
}

/** Changes parameters of this view without a new entry in the browser's history. */
export function setQuery(changes: Query): void {
  history.replaceState(null, "", changed(changes));
  readRoute();
}

export function useParameter(name: string, fallback = ""): [string, (value: string) => void] {
  const value = useRoute().query.get(name) ?? fallback;
  return [value, (next) => setQuery({ [name]: next === fallback ? undefined : next })];
}
