import { Ban, CirclePlay, LogOut, RotateCw, Scaling } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { type List, useCall, useList, useNamespace } from "../api/hooks";
import type { Found, NodeRow, PodRow, Ref, TimeRange, WorkloadRow } from "../api/types";
import { EventTable } from "../components/EventTable";
import { Card, Page } from "../components/Layout";
import { propose } from "../components/PlanDialog";
import { Failed, Pending } from "../components/States";
import { Badge } from "../components/Status";
import { Timeline } from "../components/Timeline";
import { kindName } from "../format";
import { ArchivedLogs } from "../history/ArchivedLogs";
import { History } from "../history/History";
import { hasLogs } from "../history/subjects";
import { useRange } from "../range";
import { link, objectLink } from "../route";
import { Rollouts } from "./Rollouts";
import { PodLogs, PodTerminal, WorkloadLogs } from "./StreamTabs";
import { Summary } from "./Summary";
import { YamlTab } from "./YamlTab";

const rollingKinds = ["Deployment", "StatefulSet", "DaemonSet"];
const scalableKinds = ["Deployment", "StatefulSet", "ReplicaSet", "ReplicationController"];
const podOwners = [...rollingKinds, ...scalableKinds, "Job"];

function Actions({ target, found }: { target: Ref; found: Found }) {
  const replicas = found.object.spec?.replicas ?? 1;
  if (target.kind === "Node") {
    const { cordoned } = found.row as NodeRow;
    return (
      <>
        <button type="button" onClick={() => propose({ ...target, action: cordoned ? "uncordon" : "cordon" })}>
          {cordoned ? <CirclePlay size={15} /> : <Ban size={15} />} {cordoned ? "Uncordon" : "Cordon"}
        </button>
        <button
          type="button"
          onClick={() => propose({ ...target, action: "drain", force: false, deleteEmptyDirData: false })}
        >
          <LogOut size={15} /> Drain
        </button>
      </>
    );
  }
  return (
    <>
      {scalableKinds.includes(target.kind) && !found.row.owner && (
        <button type="button" onClick={() => propose({ ...target, action: "scale", replicas })}>
          <Scaling size={15} /> Scale
        </button>
      )}
      {rollingKinds.includes(target.kind) && (
        <button type="button" onClick={() => propose({ ...target, action: "restart", time: Date.now() })}>
          <RotateCw size={15} /> Restart
        </button>
      )}
    </>
  );
}

function usePods(target: Ref): List<PodRow> | undefined {
  const selected = useNamespace();
  const isNode = target.kind === "Node";
  const hasPods = isNode || podOwners.includes(target.kind);

  const all = useList("Pod", hasPods ? (isNode ? selected : target.namespace) : null);
  const id = `${target.kind}/${target.name}`;
  const belongs = (pod: PodRow) => (isNode ? pod.node === target.name : pod.workload === id || pod.owner === id);
  return hasPods ? { ...all, rows: all.rows.filter(belongs) } : undefined;
}

function Events({ target, pods }: { target: Ref; pods: PodRow[] }) {
  const all = useList("Event", target.namespace);
  const subjects = new Set([`${kindName(target.kind)}/${target.name}`]);
  for (const pod of target.kind === "Node" ? [] : pods) subjects.add(`Pod/${pod.name}`).add(pod.owner ?? "");
  return (
    <Card>
      <EventTable list={{ ...all, rows: all.rows.filter((event) => subjects.has(event.about)) }} />
    </Card>
  );
}

/** Those that need no object are shown for a deleted one too, which can be brought back from its changes. */
function tabsOf(
  target: Ref,
  past?: TimeRange,
  found?: Found,
  pods?: List<PodRow>,
): [title: string, content: ComponentChildren][] {
  const { kind } = target;
  const tabs: [string, ComponentChildren][] = [];
  const archive = past && hasLogs(kind) && <ArchivedLogs key="logs" of={target} range={past} />;
  if (found) {
    const { object, row, yaml } = found;
    tabs.push(["Summary", <Summary key="summary" target={target} found={found} pods={pods} />]);
    if (rollingKinds.includes(kind))
      tabs.push(["Rollouts", <Rollouts key="rollouts" target={target} row={row as WorkloadRow} />]);
    if (archive) tabs.push(["Logs", archive]);
    else if (kind === "Pod") tabs.push(["Logs", <PodLogs key="logs" target={target} object={object} />]);
    else if (pods && kind !== "Node")
      tabs.push(["Logs", <WorkloadLogs key="logs" target={target} object={object} pods={pods.rows} />]);
    if (kind === "Pod") tabs.push(["Terminal", <PodTerminal key="terminal" target={target} object={object} />]);
    tabs.push(["YAML", <YamlTab key="yaml" target={target} yaml={yaml} />]);
  } else if (past) {
    tabs.push(["Summary", <History key="summary" of={target} />]);
    if (archive) tabs.push(["Logs", archive]);
  }
  tabs.push(["Events", <Events key="events" target={target} pods={pods?.rows ?? []} />]);
  if (!found?.row.owner)
    tabs.push([
      "Changes",
      <Card key="changes">
        <Timeline of={target} />
      </Card>,
    ]);
  return tabs;
}

export function ObjectPage({ target, tab = "summary" }: { target: Ref; tab?: string }) {
  const { data, failure } = useCall("object", target);
  const found = data?.found;
  const { range, isLive } = useRange();
  const tabs = tabsOf(target, isLive ? undefined : range, found, usePods(target));
  const content = tabs.find(([title]) => title.toLowerCase() === tab)?.[1];
  const problem = failure ?? data?.error;
  const health = found?.row.health;
  const isGone = data && !found && !problem;
  const hint = isLive ? " Choose a time range to see its past." : "";
  const missing = found
    ? `There is no tab “${tab}”.`
    : `${kindName(target.kind)} ${target.name} does not exist.${hint}`;
  return (
    <Page
      title={target.name}
      above={
        <>
          <a href={link(["kinds", target.kind])}>{kindName(target.kind)}</a>
          {target.namespace && <a href={link(["workloads"], { ns: target.namespace })}>{target.namespace}</a>}
        </>
      }
      beside={
        isGone ? (
          <Badge health="idle">Does not exist now</Badge>
        ) : (
          health && <Badge health={health}>{target.kind === "Pod" ? (found.row as PodRow).status : null}</Badge>
        )
      }
      actions={found && <Actions target={target} found={found} />}
    >
      {data && (
        <nav class="tabs" aria-label="Sections">
          {tabs.map(([title]) => (
            <a
              key={title}
              href={objectLink(target, title.toLowerCase())}
              aria-current={title.toLowerCase() === tab ? "page" : undefined}
            >
              {title}
            </a>
          ))}
        </nav>
      )}
      {(data && content) || (
        <Card>
          {data && !problem ? (
            <Failed failure={{ code: "notFound", message: missing }} />
          ) : (
            <Pending failure={problem} />
          )}
        </Card>
      )}
    </Page>
  );
}
