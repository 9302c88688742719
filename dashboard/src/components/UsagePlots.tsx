import { ChartSpline } from "lucide-preact";
import { useCall } from "../api/hooks";
import type { Amounts, Ref } from "../api/types";
import { bytes, cores } from "../format";
import { Card } from "./Layout";
import { Plot } from "./Lazy";
import { Empty, Pending } from "./States";

export const resources = {
  cpu: { title: "CPU", format: cores, index: 0 },
  memory: { title: "Memory", format: bytes, index: 1 },
} as const;

/** An empty kind stands for the whole cluster. */
export function UsagePlots({ of, requested }: { of: Ref; requested?: Amounts }) {
  const { data, failure } = useCall("series", { kind: of.kind, namespace: of.namespace, name: of.name });
  return (
    <div class="columns">
      {(["cpu", "memory"] as const).map((resource) => {
        const { title, format } = resources[resource];
        const latest = data?.[resource].at(-1);
        const aside = (
          <span class="muted">
            {latest !== undefined && <strong>{format(latest)}</strong>}
            {latest !== undefined && requested?.[resource] ? ` of ${format(requested[resource])} requested` : ""}
          </span>
        );
        return (
          <Card key={resource} title={`${title} usage`} aside={aside}>
            <div class="plot">
              {data && latest !== undefined ? (
                <Plot seconds={data.seconds} values={data[resource]} resource={resource} format={format} />
              ) : data && !data.error ? (
                <Empty title="No samples yet" icon={ChartSpline}>
                  Running pods are sampled every five seconds.
                </Empty>
              ) : (
                <Pending failure={failure ?? data?.error} />
              )}
            </div>
          </Card>
        );
      })}
    </div>
  );
}
