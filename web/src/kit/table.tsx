import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Button } from "./button";
import { t } from "./texts";

export interface Column<Row> {
  title: string;
  cell: (row: Row) => ComponentChildren;
  /** "number" is aligned right. "actions" is too, and its title is only for screen readers. */
  kind?: "number" | "actions";
  /** Left out on a phone. */
  optional?: boolean;
}

interface TableProps<Row> {
  label: string;
  columns: (Column<Row> | false)[];
  rows: readonly Row[];
  rowKey: (row: Row) => string | number;
  /** Shown in place of a table without rows. */
  empty?: ComponentChildren;
}

const ROWS_STEP = 200;

export function Table<Row>({ label, columns, rows, rowKey, empty }: TableProps<Row>) {
  const [limit, setLimit] = useState(ROWS_STEP);
  if (rows.length === 0 && empty) return <>{empty}</>;
  const shown = columns.filter((column) => column !== false);
  const classOf = (column: Column<Row>) => `${column.kind ?? ""} ${column.optional ? "optional" : ""}`;
  return (
    <div class="table" role="group" aria-label={label} tabIndex={0}>
      <table>
        <thead>
          <tr>
            {shown.map((column) => (
              <th scope="col" class={classOf(column)}>
                <span class={column.kind === "actions" ? "unseen" : ""}>{column.title}</span>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, limit).map((row) => (
            <tr key={rowKey(row)}>
              {shown.map((column) => (
                <td class={classOf(column)}>{column.cell(row)}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > limit && (
        <footer>
          <Button onClick={() => setLimit(limit + ROWS_STEP)}>{t("showMore")}</Button>
        </footer>
      )}
    </div>
  );
}
