/** Stops a copy or a load at a value that the target would change without an error. */
import {
  type ColumnDefinition,
  dialectOf,
  encodingOf,
  isBytesType,
  parseTextRow,
  quoteTable,
  type RowPacketBatch,
  type ServerFlavor,
  type TableDefinition,
  typeFacts,
} from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { hasLongTimestamps } from "../../sync/ddl/server-defaults.ts";
import { becomesOther, changesValue, hasHiddenDigits, isWideText, replacesNull, shownValue } from "../../target/core/converted-values.ts";
import { textOf } from "../../target/core/meta-tables.ts";
import { shortTimestampMax, valuesNotHeld } from "../../target/core/strictness.ts";
import { stringForm } from "../../target/core/string-forms.ts";
import type { CopyRun, CopyTable } from "../copy-run.ts";
import { listedColumns } from "../core/insert-doubts.ts";
import { insertedColumns, insertedRows } from "../dump/core/split-sql.ts";
import type { TargetTablePlace } from "../tables/structures.ts";

type Batches = AsyncIterable<RowPacketBatch>;
type Servers = Pick<CopyRun, "flavor" | "target">;

interface ValueCheck {
  /** Rows whose text does not match pass unread. */
  readonly trace: RegExp;
  readonly refuse: (value: string | null) => void;
}

type ChecksOf = (column: ColumnDefinition, there: ColumnDefinition) => ValueCheck[];

export function refusingValues(run: CopyRun, table: CopyTable, place: TargetTablePlace, batches: Batches): Batches {
  const { fields } = place.columns;
  const name = quoteTable(table.schema, table.table);
  const check = rowCheck(fields, place.definition, (column, there) => [
    ...familyChecks(run, name)(column, there),
    ...floatChecks(column, there, name),
    ...conversionChecks(column, there, name),
  ]);
  if (check === null) return batches;
  return (async function* () {
    for await (const batch of batches) {
      const { bytes, starts, ends, count } = batch;
      const suspects = check.trace.test(bytes.toString("latin1", starts[0], ends[count - 1])) ? count : 0;
      for (let row = 0; row < suspects; row++)
        check.refuse(parseTextRow(bytes, starts[row] as number, ends[row] as number, fields.length, "latin1"));
      yield batch;
    }
  })();
}

/** Returns a check for each INSERT of a table's dump files; null if the target holds all its values. */
export function insertRefusal(servers: Servers, source: TableDefinition, target: TableDefinition): ((statement: string) => void) | null {
  const table = quoteTable(source.schema, source.name);
  const ofFamily = familyChecks(servers, table);
  const checksOf: ChecksOf = (column, there) => [
    ...ofFamily(column, there),
    ...bitChecks(column, there, table, servers.target.flavor),
    ...zerofillChecks(column, there, table),
    ...typeChecks(column, there, table),
    ...charsetChecks(column, there, table),
    ...(hasLongTimestamps(servers.target) ? [] : timestampChecks(column, there, table)),
  ];
  const whole = rowCheck(source.columns, target, checksOf);
  if (whole === null) return null;
  const columnOf = (name: string) => source.columns.find((column) => column.name.toLowerCase() === textOf(name).toLowerCase()) ?? null;
  return (statement) => {
    if (!whole.trace.test(statement)) return;
    const check = rowCheck(insertedColumns(statement)?.map(columnOf) ?? listedColumns(source), target, checksOf);
    for (const row of insertedRows(statement)) check?.refuse(row);
  };
}

function rowCheck(fields: readonly (ColumnDefinition | null)[], target: TableDefinition, checksOf: ChecksOf) {
  const byName = new Map(target.columns.map((column) => [column.name.toLowerCase(), column]));
  const checks = fields.flatMap((column, at) => {
    const there = column && byName.get(column.name.toLowerCase());
    return column && there ? checksOf(column, there).map((check) => ({ ...check, at })) : [];
  });
  if (checks.length === 0) return null;
  return {
    trace: new RegExp([...new Set(checks.map(({ trace }) => trace.source))].join("|")),
    refuse(row: readonly (string | null)[]): void {
      for (const { at, refuse } of checks) refuse(row[at] ?? null);
    },
  };
}

function valueCheck(trace: RegExp, isRefused: (value: string | null) => boolean, errorOf: (value: string | null) => Error): ValueCheck {
  return {
    trace,
    refuse: (value) => {
      if (isRefused(value)) throw errorOf(value);
    },
  };
}

const changed = (column: string, table: string) => (value: string | null) => dmErrors.valueChanged([column, shownValue(value), table]);

function familyChecks({ flavor, target }: Servers, table: string): ChecksOf {
  const dialect = dialectOf(target);
  return (column, there) => {
    const values = dialect === flavor ? null : valuesNotHeld(column, there, dialect);
    if (values === null) return [];
    return [
      valueCheck(
        values.trace,
        (value) => values.has(value ?? ""),
        () => dmErrors.valueNotInMysql([table, column.name]),
      ),
    ];
  };
}

/** What `lostDigits` asks the source in a copy. */
function typeChecks(column: ColumnDefinition, there: ColumnDefinition, table: string): ValueCheck[] {
  const changes = changesValue(column, there);
  const errorOf = changed(there.name, table);
  return [
    ...(changes === null ? [] : [valueCheck(/^/, changes, errorOf)]),
    ...(column.nullable && replacesNull(column, there) ? [valueCheck(/NULL|null/, (value) => value === null, errorOf)] : []),
  ];
}

function conversionChecks(column: ColumnDefinition, there: ColumnDefinition, table: string): ValueCheck[] {
  const converts = there.generated === undefined ? becomesOther(column.type, there.type) : null;
  return converts === null ? [] : [valueCheck(/^/, converts, changed(there.name, table))];
}

/** Even a column of the same type may not hold the values. `lostDigits` would scan the table once more for each. */
function floatChecks({ type: own }: ColumnDefinition, { name, type: there }: ColumnDefinition, table: string): ValueCheck[] {
  if (![own, there].every((type) => typeFacts[type.name].family === "float" && type.decimals !== undefined)) return [];
  return [valueCheck(/^/, (value) => hasHiddenDigits(Number(value), own, there), changed(name, table))];
}

/** A dump does not say whether its server had times after 2038. */
function timestampChecks({ type: own }: ColumnDefinition, { name, type: there }: ColumnDefinition, table: string): ValueCheck[] {
  if (own.name !== "timestamp" || there.name !== "timestamp") return [];
  const late = /(?:203[89]|20[4-9]\d|210\d)-\d\d-\d\d /;
  const isRefused = (value: string | null) => value !== null && late.test(value) && value > shortTimestampMax;
  return [valueCheck(late, isRefused, changed(name, table))];
}

/** A dump has a BIT as bytes, which MariaDB's numeric types and all types of text misread. */
function bitChecks(
  { type: own }: ColumnDefinition,
  { name, type: there }: ColumnDefinition,
  table: string,
  flavor: ServerFlavor,
): ValueCheck[] {
  const isNumeric = /^(?:integer|decimal|float)$/.test(typeFacts[there.name].family);
  if (own.name !== "bit" || there.name === "bit" || isBytesType(there.name) || (isNumeric && flavor !== "mariadb")) return [];
  const errorOf = () => dmErrors.valueChanged([name, "in a dump file", `${table}: a load does not convert BIT to ${there.name}`]);
  return [valueCheck(/^/, (value) => value !== null, errorOf)];
}

/** A dump has numbers unquoted, so text would lose their leading zeros. */
function zerofillChecks({ type: own }: ColumnDefinition, { name, type: there }: ColumnDefinition, table: string): ValueCheck[] {
  if (own.zerofill !== true || stringForm(own, there) === null) return [];
  return [valueCheck(/0/, (value) => /^0\d/.test(value ?? ""), changed(name, table))];
}

/** A dump does not say which charset its text has, so the target would take the bytes for text in its own. */
function charsetChecks({ type: own }: ColumnDefinition, { name, type: there }: ColumnDefinition, table: string): ValueCheck[] {
  const { family } = typeFacts[own.name];
  const isQuoted = (family === "temporal" || family === "float") && isWideText(there);
  const charsets = [isQuoted ? "ascii" : (own.charset ?? "binary"), there.charset ?? "binary"].map(encodingOf);
  if ((family !== "text" && family !== "members" && !isQuoted) || charsets[0] === charsets[1] || charsets.includes("binary")) return [];
  const differing = charsets.some((charset) => /^(?:ucs2|utf16|utf32)/.test(charset)) ? /[^]/ : /[\x80-\xff]/;
  const errorOf = () =>
    dmErrors.valueChanged([name, "in a dump file", `${table}: a load does not convert ${own.charset ?? own.name} to ${there.charset}`]);
  return [valueCheck(differing, (value) => differing.test(value ?? ""), errorOf)];
}
