import { idOf, type List, useCall } from "../api/hooks";
import type { PodRow } from "../api/types";
import { bytes, cores } from "../format";
import { KindTable } from "./KindTable";
import type { Column } from "./Table";

export function PodTable(props: { list: List<PodRow>; showNamespace: boolean; hide?: string[]; pageSize?: number }) {
  const usage = useCall("usage", { pods: true }).data?.pods;
  const column = (title: string, index: 0 | 1, format: (value: number) => string): Column<PodRow> => ({
    title,
    value: (pod) => usage?.[idOf(pod)]?.[index] ?? -1,
    render(pod) {
      const value = usage?.[idOf(pod)]?.[index];
      return value === undefined ? <span class="muted">–</span> : format(value);
    },
  });
  return <KindTable kind="Pod" {...props} more={[column("CPU", 0, cores), column("Memory", 1, bytes)]} />;
}
