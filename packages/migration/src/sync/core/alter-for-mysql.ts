/** What MariaDB does implicitly when it changes a table, written out for a MySQL target. */

import {
  type AlterTable,
  definitionToStatement,
  findColumn,
  needsExpression,
  quoteIdentifier,
  shortCheckNamer,
  type TableDefinition,
  withHashedParts,
} from "@skein/mysql";
import { type AlteredTable, isSameCheck } from "./explicit-alter.ts";
import { withRenamedDependents } from "./renamed-dependents.ts";

type Change = AlterTable["changes"][number];

export function alterForMysql(statement: AlterTable, table: AlteredTable): AlterTable {
  const changes = statement.changes.flatMap((change) => [
    ...checkChanges(change, table),
    ...withHashedKey(withWholeColumn(withNullDefault(change, table.after), table.target), table.after),
  ]);
  return withShortCheckNames(withRenamedDependents({ ...statement, changes }, table.target), table.target);
}

function withShortCheckNames(statement: AlterTable, target: TableDefinition): AlterTable {
  const named = shortCheckNamer(target);
  const changes = statement.changes.map((change): Change => {
    if (change.kind === "addCheck") return { ...change, check: named(change.check) };
    if (!("column" in change) || change.column.checks === undefined) return change;
    return { ...change, column: { ...change.column, checks: change.column.checks.map(named) } };
  });
  return { ...statement, changes };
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

function withHashedKey(change: Change, table: TableDefinition): Change[] {
  if (change.kind === "addIndex") return [{ ...change, index: withHashedParts(change.index, table) }];
  if (!("column" in change) || change.column.keys?.includes("unique") !== true) return [change];
  const plain = { kind: "unique", parts: [{ column: change.column.name }] } as const;
  const index = withHashedParts(plain, table);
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
  const unnamed = target.checks.filter((check) => /_chk_\d+$/.test(check.name) && check.expression.includes(quoteIdentifier(column.name)));
  const check = unnamed.length === 1 ? unnamed[0] : unnamed.find(({ expression }) => isSameCheck(expression, wanted));
  return check === undefined ? [] : [{ kind: "dropCheck", name: check.name }];
}
