import { RotateCw } from "lucide-preact";
import { useState } from "preact/hooks";
import type { AnyObject, PodRow, Ref } from "../api/types";
import { Terminal } from "../components/Lazy";
import { Failed } from "../components/States";
import { compareText } from "../format";
import { useParameter } from "../route";
import type { Ending } from "../widgets/Terminal";
import { containersOf, statusesOf } from "./Containers";
import { Logs } from "./Logs";

/** Each one is a stream from a node. */
const maxPods = 10;

function useContainer(object: AnyObject) {
  const names = containersOf(object.spec?.template?.spec ?? object.spec).map((container) => container.name);
  const [container, setContainer] = useParameter("container", names[0]);
  const select = (
    <select aria-label="Container" value={container} onChange={(event) => setContainer(event.currentTarget.value)}>
      {names.map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
  return { container, select };
}

export function PodLogs({ target, object }: { target: Ref; object: AnyObject }) {
  const { container, select } = useContainer(object);
  const status = statusesOf(object).find((each) => each.name === container);

  // A stream ends with its container, so each new run starts another.
  const run = `${status?.restartCount ?? 0} ${Boolean(status?.state?.waiting && !status.lastState?.terminated)}`;
  return (
    <Logs namespace={target.namespace} pods={[target.name]} run={run} container={container}>
      {select}
    </Logs>
  );
}

export function WorkloadLogs({ target, object, pods }: { target: Ref; object: AnyObject; pods: PodRow[] }) {
  const { container, select } = useContainer(object);
  const newest = pods
    .filter((pod) => pod.node)
    .sort((a, b) => (b.created ?? 0) - (a.created ?? 0) || compareText(a.name, b.name))
    .slice(0, maxPods);
  const run = newest.map((pod) => pod.status).join();
  return (
    <Logs namespace={target.namespace} pods={newest.map((pod) => pod.name)} run={run} container={container}>
      {select}
      {pods.length > maxPods && <span class="muted">The newest {maxPods} pods</span>}
    </Logs>
  );
}

export function PodTerminal({ target, object }: { target: Ref; object: AnyObject }) {
  const { container, select } = useContainer(object);
  const [attempt, setAttempt] = useState(0);
  const [ended, setEnded] = useState<Ending & { session: string }>();
  const session = `${container} ${attempt}`;
  const ending = ended?.session === session ? ended : undefined;
  return (
    <section class="card fill">
      <div class="toolbar">
        {select}
        {ending && (
          <button type="button" onClick={() => setAttempt(attempt + 1)}>
            <RotateCw size={14} /> New session
          </button>
        )}
        <span class="muted end" role="status">
          {ending?.exitCode !== undefined && `The shell exited with code ${ending.exitCode}`}
          {!ending && "Shift+Tab leaves the terminal"}
        </span>
      </div>
      {ending?.failure ? (
        <Failed failure={ending.failure} />
      ) : (
        <Terminal
          key={session}
          namespace={target.namespace}
          name={target.name}
          container={container}
          onEnd={(result) => setEnded({ ...result, session })}
        />
      )}
    </section>
  );
}
