import { useMemo } from "preact/hooks";
import { Notice, Table } from "../kit";
import { t } from "./texts";

const COLUMNS_MAX = 100;

/** Spreadsheets write semicolons where the comma is the decimal sign. The first row decides. */
function separatorOf(text: string): string {
  const head = text
    .slice(0, 8192)
    .replace(/"[^"]*"/g, "")
    .split(/[\r\n]/, 1)[0]!;
  return [",", ";", "\t"].reduce((best, one) => (head.split(one).length > head.split(best).length ? one : best));
}

/** Reads RFC 4180. A quote that does not begin a field is text, and empty lines are left out. */
function parseCsv(text: string): string[][] {
  const separator = separatorOf(text);
  const rows: string[][] = [];
  let row: string[] = [];
  let field = "";
  let quoted = false;
  for (let index = 0; index <= text.length; index++) {
    const char = text[index];
    if (quoted && char !== undefined) {
      if (char !== '"') field += char;
      else if (text[index + 1] === '"') field += text[++index];
      else quoted = false;
    } else if (char === '"' && !field) quoted = true;
    else if (char === separator || char === "\n" || char === "\r" || char === undefined) {
      row.push(field);
      field = "";
      if (char === separator) continue;
      if (row.length > 1 || row[0]) rows.push(row);
      row = [];
    } else field += char;
  }
  return rows;
}

export function CsvTable({ text }: { text: string }) {
  const [head = [], ...body] = useMemo(() => parseCsv(text), [text]);
  const width = body.reduce((most, row) => Math.max(most, row.length), head.length);
  const columns = Array.from({ length: Math.min(width, COLUMNS_MAX) }, (_, column) => ({
    title: head[column] ?? "",
    cell: (row: number) => body[row]![column],
  }));
  return (
    <div class="preview-csv stack">
      {width > COLUMNS_MAX && <Notice>{t("columnsCut", { max: COLUMNS_MAX })}</Notice>}
      <Table label={t("table")} columns={columns} rows={[...body.keys()]} rowKey={(row) => row} />
    </div>
  );
}
