// The one WebSocket to orch, which carries all calls.
import { Store } from "../store";
import type { Failure, Message, Method, Params } from "./types";

export const connection = new Store<"connecting" | "open" | "closed" | "unauthorized">("connecting");

export interface Handlers<M extends Method> {
  data(message: Message<M>): void;
  /** Called once, unless the call is cancelled. */
  end(failure?: Failure): void;
}

export interface Call {
  send(input: object): void;
  cancel(): void;
}

const wrongToken = 4401;
const reconnectMilliseconds = 1500;
const calls = new Map<number, { data(message: unknown): void; end(failure?: Failure): void }>();
let socket: WebSocket | undefined;
let queued: string[] = [];
let lastId = 0;

export function connect(token: string): void {
  const opened = new WebSocket(`ws://${location.host}/`, ["orch-dashboard", `token.${token}`]);
  socket = opened;
  opened.onopen = () => {
    for (const message of queued) opened.send(message);
    queued = [];
  };
  opened.onmessage = (event: MessageEvent<string>) => {
    if (connection.value !== "open") connection.value = "open";
    const message: { id: number; data?: unknown; error?: Failure } = JSON.parse(event.data);
    const handlers = calls.get(message.id);
    if ("data" in message) return handlers?.data(message.data);
    calls.delete(message.id);
    handlers?.end(message.error);
  };
  opened.onclose = (event) => {
    connection.value = event.code === wrongToken ? "unauthorized" : "closed";
    const broken = [...calls.values()];
    calls.clear();
    queued = []; // a change must not be sent long after it was asked for
    for (const each of broken) each.end({ code: "unavailable", message: "the connection to orch was lost" });
    if (event.code !== wrongToken) setTimeout(() => connect(token), reconnectMilliseconds);
  };
}

function send(message: object): void {
  if (socket?.readyState === WebSocket.OPEN) socket.send(JSON.stringify(message));
  else queued.push(JSON.stringify(message));
}

export function start<M extends Method>(method: M, params: Params<M>, handlers: Handlers<M>): Call {
  const id = ++lastId;
  calls.set(id, handlers);
  send({ id, method, params });
  return {
    send: (input) => calls.has(id) && send({ id, input }),
    cancel: () => calls.delete(id) && send({ id, cancel: true }),
  };
}

/** For calls that only read: starts again while orch or the cluster is unavailable. */
export function follow<M extends Method>(
  method: M,
  params: Params<M>,
  handlers: { data(message: Message<M>, isFirst: boolean): void; end(failure?: Failure): void },
): () => void {
  let call: Call;
  let timer: ReturnType<typeof setTimeout>;
  const begin = () => {
    let isFirst = true;
    call = start(method, params, {
      data(message) {
        handlers.data(message, isFirst);
        isFirst = false;
      },
      end(failure) {
        handlers.end(failure);
        if (failure?.code === "unavailable") timer = setTimeout(begin, reconnectMilliseconds / 2);
      },
    });
  };
  begin();
  return () => {
    clearTimeout(timer);
    call.cancel();
  };
}
