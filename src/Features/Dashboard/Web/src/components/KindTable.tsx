import type { ComponentChildren } from "preact";
import { idOf, type List } from "../api/hooks";
import type { Row } from "../api/types";
import { columnTitle, kindName, printable } from "../format";
import { Age, Badge, Dot, ObjectLink } from "./Status";
import { type Column, Table } from "./Table";

export const nameColumn = <R extends Row>(kindOf: (row: R) => string): Column<R> => ({
  title: "Name",
  value: (row) => row.name,
  render: (row) => <ObjectLink to={{ ...row, kind: kindOf(row) }} />,
});

export const namespaceColumn: Column<Pick<Row, "namespace">> = {
  title: "Namespace",
  value: (row) => row.namespace,
  class: "muted",
};

export const ageColumn: Column<Row> = {
  title: "Age",
  value: (row) => -(row.created ?? 0),
  render: (row) => <Age time={row.created} />,
};

const rarelySet = ["NOMINATED NODE", "READINESS GATES", "VOLUMEATTRIBUTESCLASS", "VOLUMEMODE"];
const statusColumns = ["STATUS", "PHASE"];

/** A cell of `orch get`, with a badge or a link where its column has one. */
export function cellOf(column: string, text: string, row: Row): ComponentChildren {
  if (text === "" || text === "<none>") return <span class="muted">–</span>;
  if (statusColumns.includes(column) && row.health) return <Badge health={row.health}>{text}</Badge>;
  if (column === "NODE") return <ObjectLink to={{ kind: "Node", namespace: "", name: text }} />;
  return <span title={text.length > 40 ? printable(text) : undefined}>{printable(text)}</span>;
}

interface Props<R> {
  kind: string;
  list: List<R>;
  showNamespace: boolean;
  hide?: string[];
  more?: Column<R>[];
  hint?: ComponentChildren;
  pageSize?: number;
  isFiltered?: boolean;
}

/** Objects of any kind, with the columns of `orch get -o wide`. */
export function KindTable<R extends Row>({ kind, list, showNamespace, hide = [], more = [], ...props }: Props<R>) {
  const name = nameColumn<R>(() => kind);
  const hasBadge = list.columns.some((column) => statusColumns.includes(column));
  const cells = list.columns.map(
    (title, index): Column<R> | false =>
      !hide.includes(title) &&
      !rarelySet.includes(title) && {
        title: columnTitle(title),
        value: (row) => row.cells[index] ?? "",
        render: (row) => cellOf(title, row.cells[index] ?? "", row),
        class: "clip",
      },
  );
  const render = (row: R) => (
    <span class="inline name">
      {row.health && !hasBadge && <Dot health={row.health} />}
      {name.render?.(row)}
    </span>
  );
  return (
    <Table
      list={list}
      keyOf={idOf}
      pageSize={props.pageSize}
      isFiltered={props.isFiltered}
      empty={[`No ${kindName(kind)} objects`, props.hint]}
      columns={[{ ...name, render }, showNamespace && namespaceColumn, ...cells, ...more, ageColumn]}
    />
  );
}
