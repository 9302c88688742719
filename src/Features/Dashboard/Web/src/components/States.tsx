import { CircleAlert, Inbox, Lock, type LucideIcon, SearchX, Unplug } from "lucide-preact";
import type { ComponentChildren } from "preact";
import type { Failure } from "../api/types";
import { printable } from "../format";

export function Empty(props: { title: string; icon?: LucideIcon; tone?: string; children?: ComponentChildren }) {
  const Icon = props.icon ?? Inbox;
  return (
    <div class={`state ${props.tone ?? ""}`}>
      <span class="state-icon">
        <Icon size={20} />
      </span>
      <strong>{props.title}</strong>
      {props.children && <p>{props.children}</p>}
    </div>
  );
}

const failures: Record<Failure["code"], [title: string, icon: LucideIcon, tone: string]> = {
  forbidden: ["Access denied", Lock, "warning"],
  notFound: ["Not found", SearchX, ""],
  unavailable: ["Disconnected", Unplug, "warning"],
  failed: ["Request failed", CircleAlert, "error"],
};

export function Failed({ failure }: { failure: Failure }) {
  const [title, icon, tone] = failures[failure.code];
  return (
    <div role="alert">
      <Empty title={title} icon={icon} tone={tone}>
        {printable(failure.message)}
      </Empty>
    </div>
  );
}

export function Loading() {
  return (
    <div class="loading" role="status" aria-label="Loading">
      <span />
      <span />
      <span />
    </div>
  );
}

/** What stands in for data that is not there. */
export function Pending({ failure }: { failure?: Failure | null }) {
  return failure ? <Failed failure={failure} /> : <Loading />;
}

export function Notice({ tone, children }: { tone: "warning" | "error"; children: ComponentChildren }) {
  return (
    <div class={`notice ${tone}`} role="alert">
      <CircleAlert size={16} />
      <div>{children}</div>
    </div>
  );
}
