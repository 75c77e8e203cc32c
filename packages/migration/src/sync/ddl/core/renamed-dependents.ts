/** MariaDB renames a column in the expressions that use it. MySQL refuses the rename, unless the same statement defines them anew. */
import { type AlterChange, type AlterTable, definitionToStatement, renameColumnsIn, type TableDefinition } from "@skein/mysql";
import { columnRenames } from "./renames-first.ts";

export function withRenamedDependents(statement: AlterTable, target: TableDefinition): AlterTable {
  const renames = new Map(columnRenames(statement).map(({ from, to }) => [from.toLowerCase(), to]));
  if (renames.size === 0) return statement;
  /** What the statement changes or drops by itself, in lower case. */
  const handled = { columns: new Set<string>(), others: new Set<string>() };
  for (const change of statement.changes) {
    if (change.kind === "renameColumn" || change.kind === "changeColumn") handled.columns.add(change.from.toLowerCase());
    else if (change.kind === "modifyColumn") handled.columns.add(change.column.name.toLowerCase());
    else if (change.kind === "dropColumn" || change.kind === "alterColumnDefault") handled.columns.add(change.name.toLowerCase());
    else if (change.kind === "dropCheck" || change.kind === "dropConstraint" || change.kind === "dropIndex")
      handled.others.add(change.name.toLowerCase());
  }
  const renamed = (text: string) => renameColumnsIn(text, renames, "mysql");
  const uses = (text?: string) => text !== undefined && renamed(text) !== renameColumnsIn(text, new Map(), "mysql");
  const { columns, indexes, checks } = definitionToStatement(target);
  const changes: AlterChange[] = [];
  for (const column of columns.filter(({ name }) => !handled.columns.has(name.toLowerCase()))) {
    const { generated, defaultSql = "" } = column;
    if (generated !== undefined && uses(generated.expression))
      changes.push({ kind: "modifyColumn", column: { ...column, generated: { ...generated, expression: renamed(generated.expression) } } });
    else if (defaultSql.startsWith("(") && uses(defaultSql))
      changes.push({ kind: "modifyColumn", column: { ...column, defaultSql: renamed(defaultSql) } });
  }
  for (const { name = "", ...check } of checks) {
    if (handled.others.has(name.toLowerCase()) || !uses(check.expression)) continue;
    changes.push({ kind: "dropCheck", name }, { kind: "addCheck", check: { ...check, name, expression: renamed(check.expression) } });
  }
  for (const { name = "", ...index } of indexes) {
    if (handled.others.has(name.toLowerCase()) || !index.parts.some(({ expression }) => uses(expression))) continue;
    const parts = index.parts.map((part) =>
      part.expression === undefined
        ? { ...part, column: renames.get(part.column?.toLowerCase() ?? "") ?? part.column }
        : { ...part, expression: renamed(part.expression) },
    );
    changes.push({ kind: "dropIndex", name }, { kind: "addIndex", index: { ...index, name, parts } });
  }
  return { ...statement, changes: [...statement.changes, ...changes] };
}
