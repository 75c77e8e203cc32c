/** What MariaDB does implicitly when it changes a table, written out for a MySQL target. */

import {
  type AlterTable,
  definitionToStatement,
  findColumn,
  mysqlCheckFitter,
  needsExpression,
  type TableDefinition,
  unhashedPart,
  withShortParts,
} from "@skein/mysql";
import { mentions } from "../../../check/core/dependencies.ts";
import { columnHistory } from "../../tables/core/past-layout.ts";
import { type AlteredTable, isSameCheck, withChecksApart } from "./explicit-alter.ts";
import { withRenamedDependents } from "./renamed-dependents.ts";

type Change = AlterTable["changes"][number];

export function alterForMysql(statement: AlterTable, table: AlteredTable): AlterTable {
  const changes = commonChanges(statement, table).flatMap((change) => withShortKey(change, table.after));
  const fitted = mysqlCheckFitter(table.target);
  const withCondition = (change: Change): Change => (change.kind === "addCheck" ? { ...change, check: fitted(change.check) } : change);
  const all = [...changes.flatMap(withChecksApart).map(withCondition), ...refittedKeys(statement, table)];
  // In place, InnoDB builds only one full-text index at a time.
  const fullTextCount = all.filter((change) => change.kind === "addIndex" && change.index.kind === "fulltext").length;
  return withRenamedDependents({ ...statement, changes: all, ...(fullTextCount > 1 ? { algorithm: "COPY" } : {}) }, table.target);
}

/** TiDB has MySQL's checks and defaults, but no keys on hashes. */
export function alterForTidb(statement: AlterTable, table: AlteredTable): AlterTable {
  return withRenamedDependents({ ...statement, changes: commonChanges(statement, table) }, table.target);
}

function commonChanges({ changes }: AlterTable, table: AlteredTable): Change[] {
  const own = (change: Change) => withWholeColumn(withNullDefault(change, table.after), table.target);
  return [...endedChecks(changes, table.target), ...changes.flatMap((change) => [...checkChanges(change, table), own(change)])];
}

/** MariaDB drops a check together with all its columns, MySQL only with its single one. */
function endedChecks(changes: readonly Change[], target: TableDefinition): Change[] {
  const isDropped = (name: string, ...kinds: Change["kind"][]) =>
    changes.some((change) => kinds.includes(change.kind) && "name" in change && change.name.toLowerCase() === name.toLowerCase());
  return target.checks.flatMap(({ name, expression }): Change[] => {
    const used = target.columns.filter((column) => mentions(expression, column.name));
    const areGone = used.every((column) => isDropped(column.name, "dropColumn"));
    return used.length > 1 && areGone && !isDropped(name, "dropCheck", "dropConstraint") ? [{ kind: "dropCheck", name }] : [];
  });
}

/** Whether a key needs a hash or a prefix, and which hash, depends on its columns. It is replaced when they change. */
function refittedKeys({ changes }: AlterTable, { after, target }: AlteredTable): Change[] {
  const { origins, touched } = columnHistory([{ kind: "alterTable", table: target, changes }], target.columns);
  const converts = changes.some(({ kind }) => kind === "convertCharset");
  const newNames = new Map([...origins].map(([name, origin]) => [origin, name]));
  const handled = changes.flatMap((change) =>
    change.kind === "dropIndex" || change.kind === "dropConstraint" ? change.name : change.kind === "renameIndex" ? change.from : [],
  );
  return definitionToStatement(target).indexes.flatMap((index): Change[] => {
    const { name = "PRIMARY" } = index;
    const columns = index.parts.flatMap((part) => unhashedPart(part).column?.toLowerCase() ?? []);
    if (columns.length < index.parts.length || handled.some((one) => one.toLowerCase() === name.toLowerCase())) return [];
    if (!converts && !columns.some((column) => touched.has(column))) return [];
    const parts = index.parts.map(unhashedPart).flatMap((part, at) => {
      const old = columns[at] ?? "";
      const column = newNames.get(old) ?? (origins.has(old) ? null : old);
      return column === null ? [] : { ...part, column };
    });
    const fitted = withShortParts({ ...index, parts }, after);
    if (fitted.parts === parts && index.parts.every(({ column }) => column !== null)) return [];
    return [{ kind: "dropIndex", name }, ...(parts.length === 0 ? [] : [{ kind: "addIndex", index: fitted } as const])];
  });
}

/** After DROP DEFAULT, MariaDB fills a nullable column with NULL, but MySQL would refuse an insert that omits it. */
function withNullDefault(change: Change, { columns }: TableDefinition): Change {
  if (change.kind !== "alterColumnDefault" || change.defaultSql !== undefined) return change;
  const column = findColumn(columns, change.name);
  return column?.nullable === true && column.generated === undefined && column.autoIncrement !== true
    ? { ...change, defaultSql: "NULL" }
    : change;
}

/** MySQL takes the current time as a default, or any for a TEXT or BLOB, only together with the column's whole definition. */
function withWholeColumn(change: Change, target: TableDefinition): Change {
  if (change.kind !== "alterColumnDefault" || change.defaultSql === undefined) return change;
  const column = definitionToStatement(target).columns.find(({ name }) => name.toLowerCase() === change.name.toLowerCase());
  if (column === undefined || !(needsExpression(column.type.name) || /^CURRENT_TIMESTAMP/i.test(change.defaultSql))) return change;
  return { kind: "modifyColumn", column: { ...column, defaultSql: change.defaultSql } };
}

function withShortKey(change: Change, table: TableDefinition): Change[] {
  if (change.kind === "addIndex") return [{ ...change, index: withShortParts(change.index, table) }];
  if (!("column" in change) || change.column.keys?.includes("unique") !== true) return [change];
  const plain = { kind: "unique", parts: [{ column: change.column.name }] } as const;
  const index = withShortParts(plain, table);
  return index === plain
    ? [change]
    : [
        { ...change, column: { ...change.column, keys: [] } },
        { kind: "addIndex", index },
      ];
}

/** In MariaDB a column's CHECK ends with the column's definition. MySQL keeps it as a table constraint, under a name of its own. */
function checkChanges(change: Change, { before, target }: AlteredTable): Change[] {
  if (change.kind !== "modifyColumn" && change.kind !== "changeColumn") return [];
  const name = change.kind === "modifyColumn" ? change.column.name : change.from;
  const column = findColumn(before.columns, name);
  if (column?.check === undefined) return [];
  const wanted = column.check;
  const unnamed = target.checks.filter((check) => /_chk_\d+$/.test(check.name) && mentions(check.expression, column.name));
  const check = unnamed.length === 1 ? unnamed[0] : unnamed.find(({ expression }) => isSameCheck(expression, wanted));
  return check === undefined ? [] : [{ kind: "dropCheck", name: check.name }];
}
