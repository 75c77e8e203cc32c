/** DROP TABLE, DROP VIEW and TRUNCATE TABLE. */
import type { TableName } from "@skein/mysql";
import type { Table, View } from "../../catalog/table.ts";
import { ddlErrors } from "../errors.ts";
import type { JobPlan } from "../job.ts";
import type { Draft } from "./draft.ts";
import { jobPlan } from "./steps.ts";

export function planDrop(
  kind: "table" | "view",
  names: readonly TableName[],
  ifExists: boolean | undefined,
  draft: Draft,
): JobPlan | undefined {
  const found: (Table | View)[] = [];
  const missing: string[] = [];
  for (const name of names.map((each) => draft.resolve(each, "DROP"))) {
    const table = draft.find(name);
    const shown = `${name.database}.${name.name}`;
    if (table !== undefined && found.includes(table)) throw ddlErrors.namedTwice(name.name);
    if (table?.kind === kind) found.push(table);
    else if (table?.kind === "table") draft.refuseUnless(ifExists, ddlErrors.wrongKind(shown, "VIEW"));
    else missing.push(shown);
  }
  if (missing.length > 0) draft.refuseUnless(ifExists, ddlErrors.unknownTables(missing.join(",")));
  removeTables(found, draft);
  return found[0] && jobPlan(draft, `drop ${kind}`, found[0]);
}

export function removeTables(tables: readonly (Table | View)[], draft: Draft): void {
  for (const { id } of tables) draft.remove(id);
  if (!draft.context.settings.foreignKeyChecks) return;
  for (const table of tables) {
    const [reference] = table.kind === "table" ? draft.schema.referencesTo(table) : [];
    if (reference !== undefined) throw ddlErrors.dropParent(table.name, reference.foreignKey.name, reference.child.name);
  }
}

/** The table gets a new id, and with it empty key spaces and a new AUTO_INCREMENT counter. */
export function planTruncate(table: TableName, draft: Draft): JobPlan {
  const name = draft.resolve(table, "DROP");
  const entry = draft.table(name);
  const reference = draft.schema.referencesTo(name).find(({ child }) => child.id !== entry.id);
  if (reference !== undefined && draft.context.settings.foreignKeyChecks)
    throw ddlErrors.truncateParent(reference.foreignKey.name, reference.child.name);
  draft.remove(entry.id);
  draft.put({ ...entry, id: draft.newId, counterId: undefined });
  return jobPlan(draft, "truncate table", name);
}
