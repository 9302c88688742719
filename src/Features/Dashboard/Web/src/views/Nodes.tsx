import { idOf, useCall, useList, useNamespace } from "../api/hooks";
import type { Health } from "../api/types";
import { KindTable } from "../components/KindTable";
import { Card, Check, Filter, Page, Segments } from "../components/Layout";
import { type MapOptions, NodeCard } from "../components/NodeCard";
import { Empty, Notice, Pending } from "../components/States";
import { Dot, healthWord } from "../components/Status";
import { compareText, count, groupBy, matcher } from "../format";
import { Peaks } from "../history/Peaks";
import { link, useParameter } from "../route";

const legend: Health[] = ["ok", "progress", "warning", "error"];

/** With more nodes the cards are smaller. */
const fewNodes = 12;

export function Nodes() {
  const namespace = useNamespace();
  const nodes = useList("Node", "");
  const pods = useList("Pod", namespace);
  const usage = useCall("usage", { pods: true }).data;
  const [resource, setResource] = useParameter("resource", "cpu");
  const [sizeBy, setSizeBy] = useParameter("size", "request");
  const [fill, setFill] = useParameter("fill");
  const [filter] = useParameter("q");
  const matches = matcher(filter);
  const options: MapOptions = {
    resource: resource === "memory" ? "memory" : "cpu",
    sizeBy: sizeBy === "use" ? "use" : "request",
    fill: fill === "true",
    highlight: filter ? (pod) => matches(`${idOf(pod)} ${pod.node} ${pod.status}`) : undefined,
  };
  const byNode = groupBy(
    pods.rows.filter((pod) => !pod.finished),
    (pod) => pod.node ?? "",
  );
  const pending = byNode.get("")?.length ?? 0;
  return (
    <Page title="Nodes" actions={<Filter label="Highlight pods" />}>
      <Peaks of="nodes" />
      <div class="inline wrap">
        <Segments label="Resource" options={{ cpu: "CPU", memory: "Memory" }} value={resource} onChange={setResource} />
        <Segments label="Size by" options={{ request: "Request", use: "Use" }} value={sizeBy} onChange={setSizeBy} />
        <Check checked={options.fill} onChange={(checked) => setFill(checked ? "true" : "")}>
          Hide free capacity
        </Check>
        <span class="legend end">
          {legend.map((health) => (
            <span key={health} class="inline">
              <Dot health={health} /> {healthWord(health)}
            </span>
          ))}
          <span>Solid: the used part of the request</span>
        </span>
      </div>
      {namespace && nodes.rows.length > 0 && <p class="muted">Only the pods of {namespace} are shown and counted.</p>}
      {pods.failure?.code === "forbidden" && <Notice tone="warning">{pods.failure.message}</Notice>}
      {pending > 0 && (
        <Notice tone="warning">
          <a href={link(["kinds", "Pod"], { q: "Pending" })}>{count(pending, "pod")}</a> not scheduled yet
        </Notice>
      )}
      {nodes.rows.length > 0 && !pods.isLoading ? (
        <div class={`node-map ${nodes.rows.length > fewNodes ? "dense" : ""}`}>
          {nodes.rows
            .toSorted((a, b) => compareText(a.name, b.name))
            .map((node) => (
              <NodeCard
                key={node.name}
                node={node}
                pods={byNode.get(node.name) ?? []}
                usage={usage}
                options={options}
              />
            ))}
        </div>
      ) : (
        <Card>
          {nodes.isLoading || pods.isLoading || nodes.failure ? (
            <Pending failure={nodes.failure} />
          ) : (
            <Empty title="No nodes">Join one with orchd agent.</Empty>
          )}
        </Card>
      )}
      {nodes.rows.length > 0 && (
        <Card>
          <KindTable
            kind="Node"
            list={nodes}
            showNamespace={false}
            hide={["EXTERNAL-IP", "CONTAINER-RUNTIME"]}
            isFiltered={false}
          />
        </Card>
      )}
    </Page>
  );
}
