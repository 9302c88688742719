import { Box, Globe, HardDrive, Lightbulb, type LucideIcon, Network, RefreshCw, Server } from "lucide-preact";
import { useState } from "preact/hooks";
import { useCall, useNamespace } from "../api/hooks";
import type { MachineRisks, Risk } from "../api/types";
import { Card, Page } from "../components/Layout";
import { Notice, Pending } from "../components/States";
import { Badge, ObjectLink } from "../components/Status";
import { count, kindName, printable } from "../format";

const icons: Record<Risk["category"], LucideIcon> = {
  data: HardDrive,
  quorum: Server,
  site: Globe,
  service: Network,
  pods: Box,
};

function RiskItem({ risk, showNamespace }: { risk: Risk; showNamespace: boolean }) {
  const Icon = icons[risk.category];
  return (
    <li class={`problem ${risk.recovers ? "warning" : "error"}`} data-row>
      <Icon size={17} aria-label={risk.category} />
      <div class="explanation">
        <div class="problem-head">
          <span class="headline">
            {risk.kind ? <ObjectLink to={risk} withKind /> : <strong>Cluster</strong>}: {printable(risk.summary)}
          </span>
          {showNamespace && risk.namespace && <span class="chip">{risk.namespace}</span>}
        </div>
        <p class="advice">
          <Lightbulb size={14} aria-label="To fix it" /> {printable(risk.fix)}
        </p>
      </div>
    </li>
  );
}

function Verdict({ machine }: { machine: MachineRisks }) {
  if (machine.down) return <Badge health="error">Down already</Badge>;
  if (machine.risks.length === 0) return <Badge health="ok">No risk found</Badge>;
  return <Badge health="warning">{count(machine.risks.length, "risk")}</Badge>;
}

export function Risks() {
  const namespace = useNamespace();
  const [attempt, setAttempt] = useState(0);
  const { data, failure } = useCall("risks", { namespace }, attempt);
  const refresh = (
    <button type="button" onClick={() => setAttempt(attempt + 1)}>
      <RefreshCw size={15} /> Refresh
    </button>
  );
  return (
    <Page title="Risks" beside={<span class="muted">What you would lose if a machine died now</span>} actions={refresh}>
      {!data && <Pending failure={failure} />}
      {data && data.hidden.length > 0 && (
        <Notice tone="warning">Not shown, for lack of permission: {data.hidden.map(kindName).join(", ")}</Notice>
      )}
      {data?.machines.map((machine) => (
        <Card
          key={machine.name}
          title={`${machine.name} (${machine.roles.join(", ")})`}
          aside={<Verdict machine={machine} />}
        >
          <ul>
            {machine.risks.map((risk) => (
              <RiskItem key={JSON.stringify(risk)} risk={risk} showNamespace={!namespace} />
            ))}
          </ul>
        </Card>
      ))}
    </Page>
  );
}
