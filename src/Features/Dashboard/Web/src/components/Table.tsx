import { ArrowDown, ArrowUp, ChevronLeft, ChevronRight, SearchX } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { List } from "../api/hooks";
import { compareText, matcher, printable } from "../format";
import { useParameter } from "../route";
import { Empty, Failed, Loading } from "./States";

export interface Column<R> {
  title: string;
  /** What is sorted by, and filtered by if it is text. */
  value(row: R): string | number;
  render?(row: R): ComponentChildren;
  class?: string;
  /** Whether it is first sorted from the highest value down. */
  isDescending?: boolean;
}

interface Props<R> {
  list: Pick<List<R>, "rows" | "isLoading" | "failure">;
  columns: (Column<NoInfer<R>> | false)[];
  keyOf(row: NoInfer<R>): string;
  empty: [title: string, hint?: ComponentChildren];
  /** The title of the column that is sorted by at first; the first one by default. */
  sortBy?: string;
  pageSize?: number;
  /** False where the filter of the view is about something else. */
  isFiltered?: boolean;
}

function compare(left: string | number, right: string | number): number {
  return typeof left === "number" && typeof right === "number" ? left - right : compareText(`${left}`, `${right}`);
}

/** Sorts, pages, and filters by the parameter `q`. */
export function Table<R>({ list, keyOf, empty, pageSize = 50, ...props }: Props<R>) {
  const columns = props.columns.filter((column) => column !== false);
  const [query] = useParameter("q");
  const filter = props.isFiltered === false ? "" : query;
  const firstSign = (column?: Column<R>): number => (column?.isDescending ? -1 : 1);
  const [order, setOrder] = useState({
    title: props.sortBy ?? columns[0]?.title,
    sign: firstSign(columns.find(({ title }) => title === props.sortBy)),
  });
  const [paging, setPaging] = useState({ filter, page: 0 });
  if (list.rows.length === 0) {
    if (list.failure) return <Failed failure={list.failure} />;
    return list.isLoading ? <Loading /> : <Empty title={empty[0]}>{empty[1]}</Empty>;
  }

  const matches = matcher(filter);
  const textOf = (row: R) => columns.map((column) => column.value(row)).filter((value) => typeof value === "string");
  const sorted = columns.find((column) => column.title === order.title);
  const rows = list.rows
    .filter((row) => !filter || matches(textOf(row).join(" ")))
    .map((row) => ({ row, key: keyOf(row), value: sorted?.value(row) ?? "" }))
    .sort((a, b) => order.sign * compare(a.value, b.value) || compareText(a.key, b.key));
  if (rows.length === 0) return <Empty title={`Nothing matches “${filter}”`} icon={SearchX} />;

  const lastPage = Math.ceil(rows.length / pageSize) - 1;
  const page = paging.filter === filter ? Math.min(paging.page, lastPage) : 0;
  const shown = rows.slice(page * pageSize, (page + 1) * pageSize);
  const Arrow = order.sign > 0 ? ArrowUp : ArrowDown;
  return (
    <>
      <div class="scroll">
        <table>
          <thead>
            <tr>
              {columns.map((column) => (
                <th
                  key={column.title}
                  aria-sort={column === sorted ? (order.sign > 0 ? "ascending" : "descending") : undefined}
                >
                  {column.title && (
                    <button
                      type="button"
                      onClick={() =>
                        setOrder({ title: column.title, sign: column === sorted ? -order.sign : firstSign(column) })
                      }
                    >
                      {column.title}
                      {column === sorted && <Arrow size={12} />}
                    </button>
                  )}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {shown.map(({ row, key }) => (
              <tr key={key} data-row>
                {columns.map((column) => (
                  <td key={column.title} class={column.class}>
                    {column.render ? column.render(row) : printable(`${column.value(row)}`)}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {lastPage > 0 && (
        <footer class="pager">
          <span>
            {page * pageSize + 1}–{page * pageSize + shown.length} of {rows.length.toLocaleString("en")}
          </span>
          <button
            type="button"
            class="icon"
            aria-label="Previous page"
            disabled={page === 0}
            onClick={() => setPaging({ filter, page: page - 1 })}
          >
            <ChevronLeft size={16} />
          </button>
          <button
            type="button"
            class="icon"
            aria-label="Next page"
            disabled={page === lastPage}
            onClick={() => setPaging({ filter, page: page + 1 })}
          >
            <ChevronRight size={16} />
          </button>
        </footer>
      )}
    </>
  );
}
