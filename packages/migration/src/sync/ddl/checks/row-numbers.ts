/**
 * ALTER TABLE … ADD id AUTO_INCREMENT numbers the rows of a table without a key in the order in which they lie, and that need not be
 * the source's: there a row that was changed stayed in its place. Later changes would find other rows by their numbers.
 */
import {
  type ColumnDefinition,
  type ColumnType,
  type DdlDialect,
  type DdlStatement,
  findColumn,
  isUnique,
  MysqlServerError,
  mapCollation,
  quoteIdentifier,
  quoteTable,
  type StatementOutline,
  type TableDefinition,
  typeFacts,
} from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";
import { bytesOf } from "../../../target/core/meta-tables.ts";
import { surplusKey } from "../../../target/row-warning-store.ts";
import { fateOf } from "../core/table-fate.ts";
import type { PlaceName } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import { hasOtherGaps } from "./number-gaps.ts";

/** Why new numbers may differ: by the order of the rows, by a counter that may be lower in the target, or by the numbers that a server skips. */
export type Numbering = "order" | "counter" | "gaps";

export function numbersRows(
  { what, saysAutoIncrement }: Pick<StatementOutline, "what" | "saysAutoIncrement">,
  statement: DdlStatement | undefined,
  before: TableDefinition | undefined,
  otherFamily: DdlDialect | null,
): Numbering | null {
  if (what !== "alter table" || !saysAutoIncrement || before === undefined || keepsNumbers(statement, before)) return null;
  if (lacksOrder(before) || (otherFamily !== null && sortsDifferently(before, otherFamily))) return "order";
  return before.columns.some(({ autoIncrement }) => autoIncrement) ? "counter" : "gaps";
}

/** The AUTO_INCREMENT column only gets another name or type. */
function keepsNumbers(statement: DdlStatement | undefined, { columns }: TableDefinition): boolean {
  if (statement?.kind !== "alterTable" || statement.changes.some(({ kind }) => kind === "dropColumn")) return false;
  return statement.changes.some((change) => {
    if (change.kind !== "modifyColumn" && change.kind !== "changeColumn") return false;
    const former = findColumn(columns, change.kind === "changeColumn" ? change.from : change.column.name);
    return former?.autoIncrement === true && change.column.autoIncrement === true;
  });
}

/** The other family has only a similar collation or type for a key, or hashes it into other partitions. */
function sortsDifferently({ indexes, columns, partitioning = "" }: TableDefinition, dialect: DdlDialect): boolean {
  const keys = indexes.filter(isUnique);
  const parts = new Set(
    (keys.find(({ kind }) => kind === "primary")?.parts ?? keys.flatMap((key) => key.parts)).map(({ column }) => column),
  );
  const isSimilar = (type: ColumnType) =>
    (dialect !== "mariadb" && mayBeBinaryText(type)) ||
    (typeof type.collation === "string" && mapCollation(type.collation, dialect).note !== undefined);
  return /\bKEY\b/i.test(partitioning) || columns.some(({ name, type }) => parts.has(name) && isSimilar(type));
}

/** MariaDB's UUID and INET types, or the text that stands for them in a structure that was read from the target. */
function mayBeBinaryText({ name, length }: ColumnType): boolean {
  const isStandIn = Object.values(typeFacts).some(({ textForm }) => textForm?.name === name && textForm.length === length);
  return isStandIn || typeFacts[name].textForm !== undefined;
}

/** Whether two servers may store the table's rows in different orders. */
export function lacksOrder(table: TableDefinition): boolean {
  return !/^innodb$/i.test(table.engine ?? "innodb") || !hasKey(table);
}

const hasKey = (before: TableDefinition): boolean => identifyingKey(before) !== undefined;

function identifyingKey(before: TableDefinition) {
  const isNullable = (name: string | null) => before.columns.find((column) => column.name === name)?.nullable ?? true;
  return before.indexes.find(
    ({ kind, parts }) => kind === "primary" || (kind === "unique" && !parts.some(({ column }) => isNullable(column))),
  );
}

/** The row limit for comparing tables row by row, so that their ids and checksums fit in memory. */
const comparedRowsMax = 1_000_000;

/**
 * Throws 36061 if a row was numbered differently in the target, or if that cannot be determined. Rows changed in the source since then
 * are not evidence, because their old values are gone; they get a warning.
 */
export async function checkNumbers(
  options: DdlHandlerOptions,
  table: { readonly source: PlaceName; readonly before: TableDefinition | undefined; readonly target: TableDefinition },
  numbering: Numbering,
  signal: AbortSignal,
): Promise<void> {
  const { columns } = table.target;
  const number = columns.find(({ autoIncrement }) => autoIncrement);
  if (number === undefined) return;
  const hadKey = table.before !== undefined && hasKey(table.before);
  // The counter is handed on only if its former column stays.
  const former = table.before?.columns.find(({ autoIncrement }) => autoIncrement)?.name.toLowerCase();
  const takesCounter = columns.some((column) => column !== number && column.name.toLowerCase() === former);
  // Otherwise a key column that only becomes AUTO_INCREMENT keeps its values.
  if (!takesCounter && (numbering === "counter" || (hadKey && table.before.columns.some((column) => column.name === number.name)))) return;
  if (numbering === "gaps") {
    const key = (table.before && identifyingKey(table.before))?.parts.flatMap(({ column }) => column ?? []) ?? [];
    if (!(await hasOtherGaps(options, { ...table, key, column: number.name }, signal))) return;
    throw misnumbered(
      table.source,
      `are numbered differently in ${quoteIdentifier(number.name)}, since the two servers skip other numbers`,
    );
  }
  const { source, target, pending, eventFilter, definitions } = options;
  const { schema, name } = table.source;
  const place = quoteTable(table.target.schema, table.target.name);
  const id = quoteIdentifier(number.name);
  const [highest, count] = (await target.query(bytesOf(`SELECT MAX(${id}), COUNT(*) FROM ${place}`), signal)).rows[0] ?? [];
  if (highest == null || Number(count) < (takesCounter ? 1 : 2)) return;
  const comparable = ({ name, type }: ColumnDefinition) =>
    mayBeBinaryText(type) ? `CONCAT(${quoteIdentifier(name)})` : quoteIdentifier(name);
  const values = columns.filter((column) => column !== number).map((column) => `COALESCE(HEX(${comparable(column)}),'-')`);
  if (values.length === 0) return;
  // Rows that came later have higher numbers.
  const range = takesCounter ? `ORDER BY ${id} LIMIT ${Number(count)}` : `WHERE ${id} <= ${BigInt(highest)}`;
  const rowsOf = (of: string) => `SELECT ${id}, CRC32(CONCAT_WS(',',${values.join(",")})) FROM ${of} ${range}`;
  const later = await pending.list(signal);
  const fate = fateOf(table.source, later);
  // The rows will be gone from the target, too.
  if (fate === null && eventFilter.isEmpty && !later.some(takesTableRows)) return;
  // As when duplicates are removed: the source has no numbers left to compare with, but the rows can be compared once they are gone here too.
  if (fate?.alters.some((alter) => dropsColumn(alter, number.name)) === true) {
    const reason = `they were numbered in ${id}, which the source has dropped since`;
    return definitions.warn(surplusKey(place), () => dmErrors.rowsInDoubt([place, reason]));
  }
  if (fate !== null && Number(count) <= comparedRowsMax) {
    const there = await (await source()).query(rowsOf(quoteTable(fate.place.schema, fate.place.name)), signal).catch((error: unknown) => {
      if (error instanceof MysqlServerError) return null; // the table has another structure by now
      throw error;
    });
    const here = await target.query(bytesOf(rowsOf(place)), signal);
    if (there !== null && !haveChangedPlaces(here.rows, there.rows)) {
      const [shown, reason] = [quoteTable(schema, name), `the source has changed too many of them since to confirm their new ${id}`];
      // It takes two rows to change places, and an empty table has none left to differ.
      if (there.rows.length > 0 && unconfirmed(here.rows, there.rows).length >= (takesCounter ? 1 : 2))
        definitions.warn(`${shown} ${reason}`, () => dmErrors.rowsInDoubt([shown, reason]));
      return;
    }
  }
  const unordered = hadKey ? "are in no order that both servers share" : "had no key";
  const cause = takesCounter ? "got numbers from the table's counter" : unordered;
  throw misnumbered(table.source, `${cause}, and may be numbered differently from the source`);
}

function misnumbered({ schema, name }: PlaceName, problem: string) {
  return dmErrors.ddlJob(
    [`ALTER TABLE ${schema}.${name}`],
    new Error(
      `the rows of ${schema}.${name} ${problem}; correct the numbers by hand and resume, or stop the task, empty the target's tables, and start it with --remove-meta`,
    ),
  );
}

function dropsColumn(statement: DdlStatement, name: string): boolean {
  return (
    statement.kind === "alterTable" &&
    statement.changes.some((change) => change.kind === "dropColumn" && change.name.toLowerCase() === name.toLowerCase())
  );
}

function takesTableRows(statement: DdlStatement): boolean {
  return (
    statement.kind === "alterTable" &&
    statement.changes.some(({ kind }) => kind === "exchangePartition" || kind === "convertTableToPartition")
  );
}

type Numbered = readonly (readonly (string | null)[])[];

/** Whether contents of the one are in the other, under numbers whose contents differ. */
export function haveChangedPlaces(here: Numbered, there: Numbered): boolean {
  const elsewhere = new Set(unconfirmed(there, here).map(([, sum]) => sum));
  return unconfirmed(here, there).some(([, sum]) => elsewhere.has(sum));
}

/** The rows that the other lacks, or has with other contents. */
function unconfirmed(rows: Numbered, other: Numbered): Numbered {
  const contents = new Map(other.map(([id, sum]) => [id, sum]));
  return rows.filter(([id, sum]) => contents.get(id) !== sum);
}
