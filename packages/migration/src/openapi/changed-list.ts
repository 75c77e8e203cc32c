/**
 * The block-allow list that a source's changed rules stand for. Rules show only `do-dbs` and `do-tables`, and each of these switches its
 * ignore list off, so the form of the new list is chosen to exclude what the former one did.
 */

import type { TaskShape } from "../config/task-keys.ts";
import { dmErrors } from "../errors.ts";
import { compilePattern, isPlainName } from "../filter/core/name-pattern.ts";

type List = TaskShape["block-allow-list"][string];
type Entry = List["do-tables"][number];

export interface RulePattern {
  readonly schema: string;
  readonly table: string;
}

export const emptyList: List = { "do-dbs": [], "do-tables": [], "ignore-dbs": [], "ignore-tables": [] };

/** No table pattern means every table. */
export const everyTable = (pattern: string): string => (pattern === "" ? "*" : pattern);

/** Throws 49001 if no list can select the rules' tables and keep the exclusions. */
export function changedList(list: List, rules: readonly RulePattern[], source: string): List {
  const changed = list["do-dbs"].length > 0 && list["do-tables"].length > 0 ? withBothLists(list, rules) : withIgnoreLists(list, rules);
  if (typeof changed !== "string") return changed;
  throw dmErrors.openapiCommon([
    `these rules for source ${source} would migrate tables that its \`${changed}\` leaves out; change the block-allow list in the task file instead`,
  ]);
}

/** A table must be in both lists, so the rule that shows an entry of `do-dbs` selects no table. A text names the obstacle. */
function withBothLists(list: List, rules: readonly RulePattern[]): List | string {
  const isOfDatabase = ({ schema, table }: RulePattern) => table === "" && list["do-dbs"].includes(schema);
  const databases = rules.filter(isOfDatabase).map(({ schema }) => schema);
  const tables = rules.filter((rule) => !isOfDatabase(rule));
  if (tables.length === 0) return "do-tables";
  const isNew = (schema: string) => !covers(list["do-dbs"], schema);
  const narrowed = tables.filter(({ schema, table }) => isNew(schema) && list["do-tables"].some((entry) => isSame(entry, schema, table)));
  const added = tables.filter((rule) => !narrowed.includes(rule) && !covers(databases, rule.schema)).map(({ schema }) => schema);
  const doDbs = [...new Set([...databases, ...added])];
  const isWidened = added.some((schema) => isNew(schema) && narrowed.some((rule) => mayOverlap(rule.schema, schema)));
  return isWidened || doDbs.length === 0 ? "do-dbs" : { ...list, "do-dbs": doDbs, "do-tables": tables.map(entryOf) };
}

function withIgnoreLists(list: List, rules: readonly RulePattern[]): List | string {
  const ignoreDbs = list["do-dbs"].length === 0 ? list["ignore-dbs"] : [];
  const ignoreTables = list["do-tables"].length === 0 ? list["ignore-tables"] : [];
  const open = { ...list, "do-dbs": [], "ignore-dbs": ignoreDbs };
  const meetsIgnored = ({ schema, table }: RulePattern) =>
    ignoreTables.some((entry) => mayOverlap(entry["db-name"], schema) && mayOverlap(everyTable(entry["tbl-name"]), everyTable(table)));
  if (!rules.some(meetsIgnored)) return { ...open, "do-tables": rules.map(entryOf) };
  const databases = [...new Set(rules.filter(({ table }) => everyTable(table) === "*").map(({ schema }) => schema))];
  if (!rules.every(({ schema }) => covers(databases, schema))) return "ignore-tables";
  if (databases.includes("*")) return open;
  if (databases.some((schema) => ignoreDbs.some((ignored) => mayOverlap(ignored, schema)))) return "ignore-dbs";
  return { ...open, "do-dbs": databases };
}

const entryOf = ({ schema, table }: RulePattern): Entry => ({ "db-name": schema, "tbl-name": everyTable(table) });

const isSame = (entry: Entry, schema: string, table: string) =>
  entry["db-name"] === schema && everyTable(entry["tbl-name"]) === everyTable(table);

/** True only if it is certain, whether or not case counts. */
const covers = (patterns: readonly string[], inner: string) =>
  patterns.some((outer) => outer === "*" || outer === inner || (isPlainName(inner) && compilePattern(outer, true).matches(inner)));

/** False only if it is certain, whether or not case counts. */
function mayOverlap(one: string, other: string): boolean {
  const [pattern, name] = isPlainName(one) ? [other, one] : [one, other];
  return !isPlainName(name) || [true, false].some((caseSensitive) => compilePattern(pattern, caseSensitive).matches(name));
}
