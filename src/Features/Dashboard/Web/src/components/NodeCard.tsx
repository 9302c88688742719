import { hierarchy, treemap, treemapSquarify } from "d3-hierarchy";
import { idOf } from "../api/hooks";
import type { Amounts, NodeRow, PodRow, Usage } from "../api/types";
import { count, resources, sum } from "../format";
import { objectLink } from "../route";
import { Badge, Meter, ObjectLink } from "./Status";

export interface MapOptions {
  resource: keyof Amounts;
  sizeBy: "request" | "use";
  /** Scales the pods to fill the card, instead of to the node's capacity. */
  fill: boolean;
  highlight?(pod: PodRow): boolean;
}

/** So that a pod without a request can be seen and clicked. */
const minShare = 0.006;

/** The usual size of a card's map in pixels, which decides the tiles' shapes and which get a label. */
const [width, height] = [360, 150];

interface Tile {
  pod?: PodRow;
  weight?: number;
  children?: Tile[];
}

function layOut(pods: PodRow[], weigh: (pod: PodRow) => number, capacity: number, fill: boolean) {
  const scale = (fill ? sum(pods, weigh) : capacity) || 1;
  const children = pods.map((pod) => ({ pod, weight: Math.max(weigh(pod) / scale, minShare) }));
  const root = hierarchy<Tile>({ children })
    .sum((tile) => tile.weight ?? 0)
    .sort((a, b) => (b.value ?? 0) - (a.value ?? 0) || ((a.data.pod?.name ?? "") < (b.data.pod?.name ?? "") ? -1 : 1));
  const share = fill ? 1 : Math.min(1, root.value ?? 0);
  return treemap<Tile>()
    .tile(treemapSquarify.ratio(1.3))
    .size([width * share, height])(root)
    .leaves();
}

/** A node as a box of its capacity. Each pod takes its share of the area, and is filled as far as it uses its request. */
export function NodeCard(props: { node: NodeRow; pods: PodRow[]; usage?: Usage; options: MapOptions }) {
  const { node, pods, usage, options } = props;
  const { format, index } = resources[options.resource];
  const request = (pod: PodRow) => pod[options.resource];
  const use = (pod: PodRow) => usage?.pods[idOf(pod)]?.[index] ?? 0;
  const [capacity, requested] = [node[options.resource], sum(pods, request)];
  const used = usage?.nodes[node.name]?.[index];
  const share = (part: number) => `${Math.round((100 * part) / (capacity || 1))}%`;
  const percent = (part: number, whole: number) => `${(100 * part) / whole}%`;
  return (
    <article class={`card node ${node.ready ? "" : "down"}`} aria-label={node.name}>
      <header data-row>
        <ObjectLink to={{ ...node, kind: "Node" }} />
        <span class="muted">{count(pods.length, "pod")}</span>
        <Badge health={node.health}>{node.ready ? (node.cordoned ? "Cordoned" : "Ready") : "NotReady"}</Badge>
      </header>
      <div class="tiles">
        {layOut(pods, options.sizeBy === "use" ? use : request, capacity, options.fill).map(
          ({ data: { pod }, x0, x1, y0, y1 }) =>
            pod && (
              <a
                key={idOf(pod)}
                href={objectLink({ ...pod, kind: "Pod" })}
                tabIndex={-1}
                class={`tile ${pod.health} ${options.highlight?.(pod) === false ? "dim" : ""}`}
                title={`${idOf(pod)}\n${pod.status}\nrequests ${format(request(pod))}, uses ${format(use(pod))}`}
                style={{
                  left: percent(x0, width),
                  top: percent(y0, height),
                  width: percent(x1 - x0, width),
                  height: percent(y1 - y0, height),
                  "--used": percent(use(pod), Math.max(request(pod), use(pod), 1)),
                }}
              >
                {x1 - x0 > 38 && y1 - y0 > 20 && (pod.workload?.split("/")[1] ?? pod.name)}
              </a>
            ),
        )}
      </div>
      <footer>
        <Meter total={capacity} behind={requested} value={used ?? 0} />
        <span class="muted">
          {format(capacity)} · {share(requested)} requested{used ? ` · ${share(used)} used` : ""}
        </span>
      </footer>
    </article>
  );
}
