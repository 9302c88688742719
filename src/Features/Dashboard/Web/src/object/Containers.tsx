import type { AnyObject, Container, ContainerState, ContainerStatus, Health, PodSpec, Ref } from "../api/types";
import { Card, Facts } from "../components/Layout";
import { Badge } from "../components/Status";
import { printable } from "../format";
import { objectLink } from "../route";

export const containersOf = (spec?: PodSpec): Container[] => [
  ...(spec?.containers ?? []),
  ...(spec?.initContainers ?? []),
  ...(spec?.ephemeralContainers ?? []),
];

export const statusesOf = ({ status }: AnyObject): ContainerStatus[] => [
  ...(status?.containerStatuses ?? []),
  ...(status?.initContainerStatuses ?? []),
  ...(status?.ephemeralContainerStatuses ?? []),
];

function describe({ running, waiting, terminated }: ContainerState = {}): string {
  if (terminated) return `${terminated.reason ?? "Terminated"}, exit code ${terminated.exitCode ?? 0}`;
  return running ? "Running" : (waiting?.reason ?? "Waiting");
}

function healthOf({ ready, state, lastState }: ContainerStatus): Health {
  if (state?.terminated) return state.terminated.exitCode ? "error" : "idle";
  if (state?.running) return ready ? "ok" : "warning";
  return lastState?.terminated ? "error" : "progress";
}

const amounts = (values: Record<string, string> = {}) =>
  Object.entries(values)
    .map((entry) => entry.join(" "))
    .join(", ");

export function Containers({ target, object }: { target: Ref; object: AnyObject }) {
  return (
    <Card title="Containers">
      {containersOf(object.spec).map((container) => {
        const { name, resources } = container;
        const status = statusesOf(object).find((each) => each.name === name);
        const command = printable([...(container.command ?? []), ...(container.args ?? [])].join(" "));
        return (
          <div key={name} class="container">
            <div class="inline">
              <strong>{name}</strong>
              {object.spec?.initContainers?.includes(container) && <span class="chip">init</span>}
              {status && <Badge health={healthOf(status)}>{describe(status.state)}</Badge>}
              <a class="end" href={objectLink(target, "logs", { container: name })}>
                View log
              </a>
            </div>
            <Facts
              facts={[
                ["Image", container.image],
                ["Ports", container.ports?.map((port) => `${port.containerPort}/${port.protocol ?? "TCP"}`).join(", ")],
                ["Requests", amounts(resources?.requests)],
                ["Limits", amounts(resources?.limits)],
                ["Restarts", status && `${status.restartCount ?? 0}`],
                ["Last run", status?.lastState?.terminated && describe(status.lastState)],
                ["Message", printable(status?.state?.waiting?.message ?? "")],
              ]}
            />
            {command && <pre>{command}</pre>}
          </div>
        );
      })}
    </Card>
  );
}
