/**
 * An online schema change fills its table by column name, in a session of its own and while rows change. The target runs its ALTER
 * instead. Only what is known to give the same rows either way passes; everything else is a doubt.
 */
import {
  type AlterChange,
  type ByteString,
  type ColumnDefinition,
  type ColumnType,
  familyFacts,
  findColumn,
  isIntegerType,
  isUnique,
  type TableDefinition,
  typeFacts,
} from "@skein/mysql";
import { lacksTransactions } from "../../../copy/core/row-rules.ts";
import { uniqueKeys } from "../../../shard/core/structure.ts";
import { nameLiteral } from "../../../target/core/meta-tables.ts";
import { holdsAllValues } from "../../../target/core/type-room.ts";
import { isCascading } from "../../rows/core/foreign-key-roles.ts";

export interface ToolChange {
  readonly before: TableDefinition;
  readonly after: TableDefinition;
  readonly changes: readonly AlterChange[];
  /** Unlike triggers, gh-ost carries changed rows over from the binlog, and converts their values itself. */
  readonly isGhost: boolean;
}

export interface ToolDifference {
  readonly problem: string;
  /** Absent if it depends on the tool's version and options, or on time and chance. */
  readonly isCertain?: true;
  /** Absent if any row may differ. */
  readonly rows?: AffectedRows;
}

/** In the table as it is before the change. */
interface AffectedRows {
  readonly condition: ByteString;
  /** Those that the condition reads. */
  readonly columns: readonly string[];
  /** The target's ALTER leaves no row that matches. */
  readonly isErased?: true;
}

/** Certain ones come first. */
export function toolDifferences(change: ToolChange): ToolDifference[] {
  const all = change.after.columns.flatMap((column) => columnDifferences(column, change));
  if (change.changes.some((one) => effectOf(one) === "other"))
    all.push({ problem: "its ALTER removes, moves or versions rows, which the tool's copy does not" });
  if (change.isGhost) all.push(...zeroedDates(change));
  return [...all.filter(({ isCertain }) => isCertain), ...all.filter(({ isCertain }) => !isCertain)];
}

/** The tools skip or replace a row that breaks a new rule. The target refuses its ALTER only if the row still does at the swap. */
export function mayLoseRows({ before, after, changes }: ToolChange): boolean {
  const oldKeys = uniqueKeys(before);
  return (
    changes.some(addsRule) ||
    after.columns.some(({ name, check }) => check !== undefined && check !== named(before, name)?.check) ||
    uniqueKeys(after).some((key) => !oldKeys.includes(key))
  );
}

/** Why the table and its shadow may have drifted apart during the run, without a trace in the log. Null if they cannot have. */
export function unloggedDrift(change: ToolChange): string | null {
  if (changesCascades(change)) return "a foreign key that it adds or drops may have cascaded in only one of the two tables during the run";
  const isRolledBackAlike = lacksTransactions(change.before) === lacksTransactions(change.after);
  return isRolledBackAlike
    ? null
    : "only one of the two engines has transactions, so a rollback during the run would have reached only one table";
}

/** A cascade fires no trigger. */
function changesCascades({ before, after }: ToolChange): boolean {
  const cascadesOf = ({ foreignKeys }: TableDefinition) =>
    foreignKeys
      .filter(({ onDelete, onUpdate }) => isCascading([onDelete, onUpdate]))
      .map(({ columns, referencedTable, onDelete, onUpdate }) => JSON.stringify([columns, referencedTable, onDelete, onUpdate]));
  const [old, now] = [cascadesOf(before), cascadesOf(after)];
  return now.some((key) => !old.includes(key)) || old.some((key) => !now.includes(key));
}

/** Existing rows may break it. */
export const addsRule = (change: AlterChange): boolean => effectOf(change) === "rule";

/** On which rows the table has. The values of columns are judged by the two definitions. */
function effectOf(change: AlterChange): "none" | "rule" | "other" {
  switch (change.kind) {
    case "addIndex":
      return isUnique(change.index) ? "rule" : "none";
    case "addForeignKey":
    case "addCheck":
    case "alterCheck":
    case "addPeriod":
    case "partitionBy":
    case "reorganizePartition":
      return "rule";
    case "addColumn":
    case "modifyColumn":
    case "changeColumn":
      return (change.column.keys ?? change.column.checks ?? change.column.references) === undefined ? "none" : "rule";
    case "dropColumn":
    case "renameColumn":
    case "alterColumnDefault":
    case "alterColumnVisibility":
    case "convertCharset":
    case "dropIndex":
    case "renameIndex":
    case "alterIndexVisibility":
    case "dropForeignKey":
    case "dropCheck":
    case "dropConstraint":
    case "dropPeriod":
    case "options":
    case "orderBy":
    case "addPartition":
    case "coalescePartition":
    case "removePartitioning":
    case "maintainPartition":
    case "maintenance":
      return "none";
    case "dropPartition":
    case "truncatePartition":
    case "exchangePartition":
    case "convertPartitionToTable":
    case "convertTableToPartition":
    case "systemVersioning":
    case "renameTable":
      return "other";
  }
}

function columnDifferences(column: ColumnDefinition, { before, changes, isGhost }: ToolChange): ToolDifference[] {
  if (column.generated !== undefined) return [];
  const { name } = column;
  const isIt = (other: string) => other.toLowerCase() === name.toLowerCase();
  const isRenamed = changes.some(
    (change) =>
      (change.kind === "renameColumn" && (isIt(change.from) || isIt(change.to))) ||
      (change.kind === "changeColumn" && change.from !== change.column.name && (isIt(change.from) || isIt(change.column.name))),
  );
  if (isRenamed) return [{ problem: `the target kept the values of the renamed column ${name}, which the tool may have left behind` }];
  const old = named(before, name);
  if (old === undefined) return isFilledAlike(column) ? [] : [{ problem: `the target filled ${name} with its own times, ids or results` }];
  if (changes.some((change) => change.kind === "dropColumn" && isIt(change.name))) {
    // gh-ost leaves out a column that its ALTER drops, if it understands the clause.
    return isGhost || old.generated !== undefined
      ? [{ problem: `the tool may have kept the values of ${name}, which its ALTER drops and adds` }]
      : [{ problem: `the tool kept the values of ${name}, which its ALTER drops and adds`, isCertain: true }];
  }
  if (old.generated !== undefined) return [{ problem: `the target kept the values of ${name}, but the tools copy no generated columns` }];
  if (column.autoIncrement === true && old.autoIncrement !== true) return [{ problem: `the target numbered ${name} by itself` }];
  const differences: ToolDifference[] = [];
  const where = (test: string) => ({ condition: `${nameLiteral(old.name)} ${test}`, columns: [old.name] });
  if (!isConvertedAlike(old.type, column.type, isGhost))
    differences.push({ problem: `the tool may have converted ${name} unlike its ALTER`, rows: where("IS NOT NULL") });
  if (old.nullable && !column.nullable)
    differences.push({
      problem: `the tool may have replaced NULL in ${name} unlike its ALTER`,
      rows: { ...where("IS NULL"), isErased: true },
    });
  if (column.autoIncrement === true)
    differences.push({ problem: `the tool may have given the row whose ${name} is 0 a new number`, rows: where("= 0") });
  return differences;
}

/** Also in columns that the ALTER leaves alone. pt-online-schema-change stops at the server's warning, but gh-ost goes on. */
function zeroedDates({ before, after }: ToolChange): ToolDifference[] {
  const isDate = ({ name, type, generated }: ColumnDefinition) =>
    type.name.startsWith("date") && generated === undefined && named(after, name) !== undefined;
  const columns = before.columns.filter(isDate).map(({ name }) => name);
  if (columns.length === 0) return [];
  const isInvalid = (value: ByteString) =>
    `CAST(${value} AS CHAR) NOT LIKE '0000-00-00%' AND NOT COALESCE(DAYOFMONTH(${value}) BETWEEN 1 AND DAYOFMONTH(LAST_DAY(${value})), 0)`;
  const condition = columns.map((name) => isInvalid(nameLiteral(name))).join(" OR ");
  return [{ problem: "the tool may have replaced dates such as 2020-00-10 or 2020-02-31 with zeros", rows: { condition, columns } }];
}

const constant = /^(?:NULL|[-+]?[\d.]+(?:e[-+]?\d+)?|0x\w*|(?:_\w+ ?)?[bxn]?'(?:[^'\\]|''|\\.)*')$/is;

export const isConstant = (defaultSql: string): boolean => constant.test(defaultSql);

/** An expression is computed when the tool copies the row, and ON UPDATE acts when gh-ost repeats an update. */
function isFilledAlike({ type, nullable, defaultSql, onUpdateSql, autoIncrement, check }: ColumnDefinition): boolean {
  if (autoIncrement === true || onUpdateSql !== undefined) return false;
  if (defaultSql === undefined && nullable) return true;
  // Any other time is read in the session's zone.
  if (type.name === "timestamp") return /^(?:NULL|'0000-.*)$/i.test(defaultSql ?? "");
  if (defaultSql === undefined) return check === undefined && !familyFacts[typeFacts[type.name].family].isBlob;
  return isConstant(defaultSql.replace(/^\((.*)\)$/s, "$1"));
}

/** Between types, an ALTER and an INSERT follow different rules: for one, 2 is the member '2' of an ENUM, for the other its second. */
function isConvertedAlike(from: ColumnType, to: ColumnType, isGhost: boolean): boolean {
  if (isIntegerType(from.name) && isIntegerType(to.name)) return true;
  if (typeFacts[from.name].family !== typeFacts[to.name].family) return false;
  // These keep their bytes.
  const own = to.charset === "utf8mb4" && /^(?:ascii|utf8(?:mb3)?)$/.test(from.charset ?? "") ? { ...from, charset: to.charset } : from;
  // MySQL's CONVERT TO leaves the bytes of members as they are, so that the tool's values no longer match them.
  if (own.charset !== to.charset && (isGhost || own.members?.some((member) => /[^ -~]/.test(member)) === true)) return false;
  return holdsAllValues(own, to);
}

function named({ columns }: TableDefinition, name: string | null): ColumnDefinition | undefined {
  return name === null ? undefined : findColumn(columns, name);
}
