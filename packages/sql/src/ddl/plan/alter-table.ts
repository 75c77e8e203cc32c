/** ALTER TABLE. All clauses of a statement take effect together or not at all. */
import { notSupported } from "@skein/expression";
import { type AlterChange, type AlterTable, alterTable } from "@skein/mysql";
import { tableOf } from "../../catalog/build-schema.ts";
import type { TableEntry } from "../../catalog/entry.ts";
import { counterIdOf, findColumn, type Table } from "../../catalog/table.ts";
import { contextErrors } from "../../context/errors.ts";
import { ddlErrors } from "../errors.ts";
import type { JobPlan, Phases, Step, ValidateStep } from "../job.ts";
import {
  checkDroppedColumn,
  clausesOf,
  isEffective,
  newColumnName,
  survivorsOf,
  targetColumn,
  withStoredDefaults,
} from "./alter-clauses.ts";
import { canCoexist, isNewForeignKey, isRewritten, orphanProbes, reasonToCopy, rowProbes, zeroDateProbes } from "./compare-tables.ts";
import { autoIncrementSteps, buildDefinition } from "./definitions.ts";
import type { Draft, FullName } from "./draft.ts";
import { checkForeignKeys, checkReferencesTo, updateReferencesTo } from "./foreign-keys.ts";
import { inPlacePhases } from "./in-place.ts";
import { checkDistinct } from "./names.ts";
import { renameTable } from "./rename-tables.ts";
import { jobPlan, setGate, swapPhases } from "./steps.ts";
import { changedTableEntry } from "./table-entries.ts";

const clausesMax = 2048;

export function planAlterTable(statement: AlterTable, privilege: "ALTER" | "INDEX", draft: Draft): JobPlan | undefined {
  const name = draft.resolve(statement.table, privilege);
  if (statement.ignore) throw notSupported("ALTER IGNORE TABLE");
  if (statement.wait !== undefined) throw notSupported("WAIT and NOWAIT in ALTER TABLE; set lock_wait_timeout instead");
  if (statement.changes.length > clausesMax) throw ddlErrors.definitionTooLarge();
  if (draft.find(name) === undefined) return draft.refuseUnless(statement.ifExists, contextErrors.noSuchTable(name.database, name.name));
  const before = draft.table(name);
  const changes = statement.changes.filter((change) => isEffective(change, tableOf(before), draft));
  if (changes.length === 0) return undefined;
  const after = draft.table(applyChanges(before, changes, draft));
  const isForced = changes.some(({ kind }) => kind === "maintenance");
  const reason = isForced ? "FORCE copies the table" : reasonToCopy(tableOf(before), tableOf(after));
  const phases = reason === undefined ? planInPlace(before, after, statement, draft) : planCopy(before, after, statement, draft);
  checkPromises(statement, phases, reason);
  return jobPlan(draft, jobType(changes), name, phases);
}

/** Returns the table's new name. */
function applyChanges(entry: TableEntry, changes: readonly AlterChange[], draft: Draft): FullName {
  const before = tableOf(entry);
  checkDistinct(
    changes.flatMap((change) => targetColumn(change) ?? []),
    (column) => ddlErrors.unknownColumn(column, before.name),
  );
  const definition = buildDefinition(before, clausesOf(changes), draft, (context) =>
    alterTable(entry.definition, withStoredDefaults(changes, entry.definition, draft), context),
  );
  for (const change of changes) if (change.kind === "dropColumn") checkDroppedColumn(change.name, before, definition, draft);
  draft.put(changedTableEntry(entry, definition, survivorsOf(entry, changes), draft.context));
  updateReferencesTo(before, draft, (key) => ({
    ...key,
    referencedColumns: key.referencedColumns.map((column) => newColumnName(column, changes) ?? column),
  }));
  checkForeignKeys(tableOf(draft.table(before)), (key) => isNewForeignKey(key, before), draft);
  checkReferencesTo(before, draft, ddlErrors.keyNeeded);
  const rename = changes.findLast((change) => change.kind === "renameTable");
  if (rename === undefined) return before;
  draft.context.access.require("DROP", before.database, before.name);
  return renameTable(before, rename.to, draft);
}

function planInPlace(before: TableEntry, after: TableEntry, statement: AlterTable, draft: Draft): Phases {
  const [from, to] = [tableOf(before), tableOf(after)];
  const probes = [...rowProbes(from, to), ...sessionProbes(from, to, draft)];
  const validation: Step[] = probes.length > 0 ? [...setGate("readOnly"), { kind: "validate", target: after, probes }] : [];
  const finalSteps = [...validation, ...restartCounter(after, statement, draft)];
  const isOnline = finalSteps.length === 0 && draft.touchedTables.length === 1 && canCoexist(from, to);
  return inPlacePhases({ before, after: draft.table(to), finalSteps, swap: isOnline ? undefined : draft.change });
}

/** Counters only rise, which makes steps safe to repeat. AUTO_INCREMENT=n may go down, so the table gets a new counter. */
function restartCounter(table: TableEntry, { changes }: AlterTable, draft: Draft): Step[] {
  const counterId = draft.newId;
  const requested = autoIncrementSteps(clausesOf(changes).options, counterId);
  if (requested.length === 0) return [];
  draft.put({ ...table, counterId });
  return [...requested, ...setGate("readOnly"), { kind: "raiseCounter", counterId, next: table }];
}

function planCopy(before: TableEntry, after: TableEntry, statement: AlterTable, draft: Draft): Phases {
  const [from, to] = [tableOf(before), tableOf(after)];
  if (draft.context.settings.foreignKeyChecks) checkLinkedColumns(from, to, draft);
  // Every copied record has every column, and an old value for missing ones may not fit the new type.
  const columns = after.columns.map((column) => (column.id > before.lastColumnId ? column : { ...column, missingValue: null }));
  const target = { ...after, id: draft.newId, counterId: undefined, columns };
  draft.remove(before.id);
  draft.put(target);
  const [counter = { kind: "raiseCounter", counterId: target.id, next: { counterId: counterIdOf(before) } }] = autoIncrementSteps(
    clausesOf(statement.changes).options,
    target.id,
  );
  const copy: Step = { kind: "copy", tableId: before.id, target };
  const keepsNumbers = to.columns.some(
    (column) => column.autoIncrement && from.columns.some((old) => old.id === column.id && old.autoIncrement),
  );
  return swapPhases(draft, [
    // Outlasts open transactions and dead servers before any statement has to wait.
    ...setGate("open"),
    ...setGate("readOnly"),
    // Storing numbers below the counter moves it too, which would leave a gap.
    ...(keepsNumbers ? [copy, counter] : [counter, copy]),
    { kind: "validate", target, probes: sessionProbes(from, to, draft) },
  ]);
}

/** The checks that a session's settings turn on and off. */
function sessionProbes(before: Table, after: Table, draft: Draft): ValidateStep["probes"] {
  const { foreignKeyChecks, isStrict, sqlMode } = draft.context.settings;
  return [
    ...(isStrict && sqlMode.has("NO_ZERO_DATE") ? zeroDateProbes(before, after) : []),
    ...(foreignKeyChecks ? orphanProbes(before, after) : []),
  ];
}

/** Converting the values at one end of a foreign key could orphan rows. */
function checkLinkedColumns(before: Table, after: Table, draft: Draft): void {
  const ends = [
    ...after.foreignKeys.filter((key) => !isNewForeignKey(key, before)),
    ...draft.schema.referencesTo(after).map(({ foreignKey: { name, parentColumns } }) => ({
      name,
      columns: parentColumns.flatMap((column) => findColumn(after, column) ?? []),
    })),
  ];
  for (const { name, columns } of ends)
    for (const column of columns) if (isRewritten(column, before)) throw ddlErrors.foreignKeyColumnChanged(column.name, name);
}

/** ALGORITHM and LOCK set an upper bound on what the change may cost. */
function checkPromises(
  { algorithm = "DEFAULT", lock = "DEFAULT", online }: AlterTable,
  { prepare }: Phases,
  copyReason: string | undefined,
): void {
  if (!["DEFAULT", "INSTANT", "NOCOPY", "INPLACE", "COPY"].includes(algorithm)) throw ddlErrors.unknownAlgorithm(algorithm);
  if (!["DEFAULT", "NONE", "SHARED", "EXCLUSIVE"].includes(lock)) throw ddlErrors.unknownLock(lock);
  const has = (kind: Step["kind"]) => prepare.some((step) => step.kind === kind);
  const blockReason = copyReason ?? (has("validate") ? "writes wait while existing rows are checked" : undefined);
  const scanReason = blockReason ?? (has("fill") ? "an index must be built" : undefined);
  if (algorithm === "INSTANT" && scanReason !== undefined) throw ddlErrors.notOnline("ALGORITHM=INSTANT", scanReason);
  if (["INPLACE", "NOCOPY"].includes(algorithm) && copyReason !== undefined)
    throw ddlErrors.notOnline(`ALGORITHM=${algorithm}`, copyReason);
  if ((lock === "NONE" || online) && blockReason !== undefined) throw ddlErrors.notOnline("LOCK=NONE", blockReason);
}

function jobType(changes: readonly AlterChange[]): string {
  const [kind, other] = new Set(changes.map((change) => change.kind));
  if (kind === undefined || other !== undefined || kind === "options" || kind === "maintenance") return "alter table";
  return kind.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
}
