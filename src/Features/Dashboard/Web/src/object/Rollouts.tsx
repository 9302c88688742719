import { Undo2 } from "lucide-preact";
import { idOf, useList } from "../api/hooks";
import type { Ref, WorkloadRow } from "../api/types";
import { ageColumn } from "../components/KindTable";
import { Card, Facts } from "../components/Layout";
import { propose } from "../components/PlanDialog";
import { Badge, Meter } from "../components/Status";
import { Table } from "../components/Table";

export function Replicas({ row, part = row.ready }: { row: WorkloadRow; part?: number | null }) {
  if (row.desired === null) return <span class="muted">–</span>;
  return (
    <span class="gauge">
      <Meter total={row.desired} value={part ?? 0} health={row.health} />
      {part}/{row.desired}
    </span>
  );
}

export function Rollouts({ target, row }: { target: Ref; row: WorkloadRow }) {
  const all = useList(target.kind === "Deployment" ? "ReplicaSet" : "ControllerRevision", target.namespace);
  const rows = all.rows.filter((each) => each.owner === `${target.kind}/${target.name}`);
  const newest = Math.max(...rows.map((each) => each.revision));
  return (
    <>
      <Card>
        <Facts
          facts={[
            ["Updated pods", <Replicas key="updated" row={row} part={row.updated} />],
            ["Ready pods", <Replicas key="ready" row={row} />],
          ]}
        />
      </Card>
      <Card title="Revisions">
        <Table
          list={{ ...all, rows }}
          keyOf={idOf}
          empty={["No revisions yet"]}
          columns={[
            {
              title: "Revision",
              value: (each) => -each.revision,
              render: (each) => (
                <span class="inline">
                  <strong>#{each.revision}</strong>
                  {each.revision === newest && <Badge health="progress">latest</Badge>}
                  {each.failure && <Badge health="error">failed</Badge>}
                </span>
              ),
            },
            { title: "Images", value: (each) => each.images.join(", "), class: "mono clip" },
            target.kind === "Deployment" && {
              title: "Ready",
              value: (each) => each.ready ?? 0,
              render: (each) => <Replicas row={each} />,
            },
            { title: "Cause", value: (each) => [each.cause, each.failure].filter(Boolean).join(" · "), class: "prose" },
            ageColumn,
            {
              title: "",
              value: () => "",
              render: ({ revision }) =>
                revision !== newest && (
                  <button type="button" class="small" onClick={() => propose({ ...target, action: "undo", revision })}>
                    <Undo2 size={14} /> Roll back to #{revision}
                  </button>
                ),
            },
          ]}
        />
      </Card>
    </>
  );
}
