import { CircleAlert, CircleCheck, X } from "lucide-preact";
import { Store, useStore } from "../store";

interface Toast {
  id: number;
  text: string;
  isError: boolean;
}

const visibleMilliseconds = 6000;
const toasts = new Store<Toast[]>([]);
let lastId = 0;

function dismiss(id: number): void {
  toasts.value = toasts.value.filter((toast) => toast.id !== id);
}

/** An error stays until it is dismissed. */
export function notify(text: string, isError = false): void {
  const id = ++lastId;
  toasts.value = [...toasts.value, { id, text, isError }];
  if (!isError) setTimeout(() => dismiss(id), visibleMilliseconds);
}

export function Toasts() {
  return (
    <div class="toasts" aria-live="polite">
      {useStore(toasts).map(({ id, text, isError }) => (
        <div key={id} class={`toast ${isError ? "error" : "ok"}`}>
          {isError ? <CircleAlert size={16} /> : <CircleCheck size={16} />}
          <span>{text}</span>
          <button type="button" class="icon" aria-label="Dismiss" onClick={() => dismiss(id)}>
            <X size={14} />
          </button>
        </div>
      ))}
    </div>
  );
}
