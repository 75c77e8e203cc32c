/** The query that has the source evaluate a filter's condition, and the comparison of its answer with ours. */
import { type ColumnDefinition, quoteIdentifier, type Row, type Value } from "@skein/mysql";
import { compileExpression } from "./compile.ts";
import type { Condition } from "./judged-rows.ts";
import { localTimeOf, zoneOffset } from "./local-time.ts";
import { type StandIn, standInFor } from "./stand-ins.ts";
import { truth } from "./values.ts";

export interface CrossCheckSettings {
  readonly timezone: string;
  readonly nowSeconds: number;
  readonly isMariadb: boolean;
}

export interface Disagreement {
  /** Such as `name="Müller", age="7"`. */
  readonly values: string;
  readonly isTrueInSource: boolean;
}

export interface CrossCheck {
  readonly sessionSql: string;
  readonly sql: string;
  /** Throws ExpressionError. */
  disagreement(answer: readonly (readonly (string | null)[])[]): Disagreement | null;
}

const shownLengthMax = 60;

/** `rows` have only the condition's columns. */
export function planCrossCheck({ text, table, columns }: Condition, rows: readonly Row[], settings: CrossCheckSettings): CrossCheck {
  const { timezone, nowSeconds, isMariadb } = settings;
  const localTime = localTimeOf(timezone);
  // The source may have no time zone tables.
  const offset = zoneOffset(timezone || "+00:00", nowSeconds) ?? "+00:00";
  const read = columns.map((at) => table.columns[at] as ColumnDefinition);
  const standIns = read.map((column) => ({ ...column, ...standInFor(column.type, localTime, isMariadb) }));
  const converted = rows.map((row) => standIns.map(({ convert }, at) => (row[at] == null ? null : convert(row[at]))));
  const selects = converted.map((row, number) => {
    const values = standIns.map(({ name, sql }, at) => `,${sql(row[at] ?? null)} ${quoteIdentifier(name)}`);
    return `SELECT ${number} skein_row${values.join("")}`;
  });
  const judge = (own: readonly ColumnDefinition[], zone: string) => {
    const expression = compileExpression(text, { ...table, columns: own }, localTimeOf(zone), () => nowSeconds * 1000, isMariadb);
    return (row: Row) => truth(expression(row)) === true;
  };
  return {
    sessionSql: `SET time_zone = '${offset}', timestamp = ${nowSeconds}`,
    // The text may end in a comment.
    sql: `SELECT skein_row, (${text}\n) IS TRUE FROM (${selects.join(" UNION ALL ")}) ${quoteIdentifier(table.name)}`,
    disagreement(answer) {
      const [asLogged, asAsked] = [judge(read, timezone), judge(standIns, offset)];
      for (const [number, verdict] of answer) {
        const [logged = [], asked = []] = [rows[Number(number)], converted[Number(number)]];
        const isTrueInSource = verdict === "1";
        // Where the stand-ins or the offset change the result, the answer says nothing about the real row.
        if (asLogged(logged) === isTrueInSource || asAsked(asked) === isTrueInSource) continue;
        const values = standIns.map((column, at) => `${column.name}=${shown(column, asked[at] ?? null)}`);
        return { values: values.join(", ") || "any row", isTrueInSource };
      }
      return null;
    },
  };
}

function shown({ show }: StandIn, value: Value): string {
  if (value === null) return "NULL";
  const text = show(value);
  return JSON.stringify(text.length > shownLengthMax ? `${text.slice(0, shownLengthMax)}…` : text);
}
