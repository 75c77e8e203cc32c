import { type DdlStatement, renamedTable, type TableName } from "@skein/mysql";
import { contextErrors } from "../../context/errors.ts";
import { ddlErrors } from "../errors.ts";
import type { JobPlan } from "../job.ts";
import type { Draft, FullName } from "./draft.ts";
import { checkReferencesTo, updateReferencesTo } from "./foreign-keys.ts";
import { checkName } from "./names.ts";
import { jobPlan } from "./steps.ts";

/** All pairs take effect at once. */
export function planRenameTables({ pairs, ifExists }: Extract<DdlStatement, { kind: "renameTables" }>, draft: Draft): JobPlan | undefined {
  let last: FullName | undefined;
  for (const pair of pairs) {
    const from = draft.resolve(pair.from, "ALTER", "DROP");
    if (draft.find(from) === undefined) draft.refuseUnless(ifExists, contextErrors.noSuchTable(from.database, from.name));
    else last = renameTable(from, pair.to, draft);
  }
  return last && jobPlan(draft, "rename table", last);
}

export function renameTable(from: FullName, written: TableName, draft: Draft): FullName {
  const to = draft.resolve(written, "CREATE", "INSERT");
  checkName(to.name, ddlErrors.badTableName);
  const schema = draft.database(to.database).name;
  const [source, occupant] = [draft.find(from), draft.find(to)];
  if (occupant !== undefined && occupant !== source) throw ddlErrors.tableExists(to.name);
  if (source?.kind === "view") {
    draft.put({ ...source, ...to });
    return to;
  }
  updateReferencesTo(from, draft, (key, child) => ({
    ...key,
    referencedSchema: child.database === schema ? null : schema,
    referencedTable: to.name,
  }));
  const entry = draft.table(from);
  draft.put({ ...entry, definition: renamedTable(entry.definition, { schema, name: to.name }, "mysql") });
  checkReferencesTo(to, draft, ddlErrors.parentKeyMissing);
  return to;
}
