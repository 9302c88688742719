import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { useRoute } from "../route";
import { Store, useStore } from "../store";
import { follow } from "./socket";
import type { Failure, Message, Method, Params, Row, RowsByKind } from "./types";

/** Neither is set while it loads. Both are while the last data is shown without a connection. */
export interface Loaded<T> {
  data?: T;
  failure?: Failure;
}

/** Folds the messages of a call into a state, which is undefined again for the first message after a reconnect. */
export function useFold<M extends Method, T>(
  method: M,
  params: Params<M> | null,
  fold: (state: T | undefined, message: Message<M>) => T,
  attempt = 0,
): Loaded<T> {
  const key = JSON.stringify([method, params, attempt]);
  const [state, setState] = useState<Loaded<T> & { key?: string }>({});
  const latest = useRef({ method, params, fold });
  latest.current = { method, params, fold };
  useLayoutEffect(() => {
    const { method, params, fold } = latest.current;
    if (!params) return undefined;
    let data: T | undefined;
    return follow(method, params, {
      data(message, isFirst) {
        data = fold(isFirst ? undefined : data, message);
        setState({ key, data });
      },
      end: (failure) => failure && setState({ key, failure, data: failure.code === "unavailable" ? data : undefined }),
    });
  }, [key]);
  return state.key === key ? state : {};
}

/** The latest message of a call. Null parameters make no call; another attempt repeats it. */
export const useCall = <M extends Method>(method: M, params: Params<M> | null, attempt = 0): Loaded<Message<M>> =>
  useFold(method, params, (_, message) => message, attempt);

export interface List<R> {
  rows: R[];
  columns: string[];
  isLoading: boolean;
  failure?: Failure;
}

export type RowOf<K extends string> = K extends keyof RowsByKind ? RowsByKind[K] : Row;

export const idOf = (row: { namespace: string; name: string }): string => `${row.namespace}/${row.name}`;

/** The live objects of a kind. A null namespace makes no call. */
export function useList<K extends string>(kind: K, namespace: string | null, fields = ""): List<RowOf<K>> {
  type State = { byId: Map<string, Row>; columns: string[]; error: Failure | null };
  const params = namespace === null ? null : { kind, namespace, fields };
  const { data, failure } = useFold("list", params, (state: State | undefined, message): State => {
    const byId = state?.byId ?? new Map<string, Row>();
    for (const id of message.gone) byId.delete(id);
    for (const row of message.put) byId.set(idOf(row), row);
    return { byId, columns: message.columns ?? state?.columns ?? [], error: message.error };
  });
  const rows = useMemo(() => [...(data?.byId.values() ?? [])] as RowOf<K>[], [data]);
  return {
    rows,
    columns: data?.columns ?? [],
    isLoading: params !== null && !data && !failure,
    failure: failure ?? data?.error ?? undefined,
  };
}

/** Several lists as one. It has failed only if all have. */
export function together<R>(lists: List<unknown>[], rows: R[]): List<R> {
  return {
    rows,
    columns: [],
    isLoading: lists.some((list) => list.isLoading),
    failure: lists.every((list) => list.failure) ? lists[0]?.failure : undefined,
  };
}

export const defaultNamespace = new Store("");

/** The selected namespace; empty for all. */
export function useNamespace(): string {
  const fallback = useStore(defaultNamespace);
  return useRoute().query.get("ns") ?? fallback;
}

const now = new Store(Date.now());
setInterval(() => {
  now.value = Date.now();
}, 1000);

export const useNow = (): number => useStore(now);
