/**
 * `<task>_copy_plan` says where each table's rows go, and which. A task may be started again with another file, and its recorded progress
 * holds only for the plan that made it.
 */
import { quoteTable } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import type { Route } from "../filter/core/router.ts";
import { rowsIfThere } from "../live/servers.ts";
import { metaTableOptions, textLiteral, textOf } from "../target/core/meta-tables.ts";
import type { Target } from "../target/target.ts";
import { saveAll } from "./copy-store.ts";

export interface PlannedTable {
  readonly schema: string;
  readonly table: string;
  readonly route: Route;
  /** Its progress says that some of its rows are in the target. */
  readonly hasRows: boolean;
}

interface Plan {
  readonly place: string;
  readonly rows: string;
}

/**
 * Records the plans. Throws 36181 for a table that has rows by another plan; one without rows is given to `forget` first.
 *
 * @param where the user's condition on the rows; "" for none
 */
export async function claimPlans<T extends PlannedTable>(
  target: Target,
  tables: readonly T[],
  { where = "", forget }: { readonly where?: string; readonly forget?: (table: T, hasMoved: boolean) => Promise<void> },
  signal: AbortSignal,
): Promise<void> {
  if (tables.length === 0) return;
  const [name, id] = [target.metaTable("copy_plan"), textLiteral(target.sourceId)];
  const columns = "id varchar(64) NOT NULL, cp_schema varchar(64) NOT NULL, cp_table varchar(64) NOT NULL, plan longtext NOT NULL";
  await target.ensure(
    [`CREATE TABLE IF NOT EXISTS ${name} (${columns}, PRIMARY KEY (id, cp_schema, cp_table)) ${metaTableOptions}`],
    signal,
  );
  const stored = new Map(
    (await readPlans(target, `id = ${id}`, signal)).map(({ schema, table, plan }) => [quoteTable(schema, table), plan]),
  );
  const statements: string[] = [];
  for (const table of tables) {
    const from = quoteTable(table.schema, table.table);
    const [former, plan] = [stored.get(from), planOf(table.route, where)];
    if (former?.place === plan.place && former.rows === plan.rows) continue;
    if (former !== undefined) {
      if (table.hasRows)
        throw dmErrors.progressUnfit([
          `${from} was copied to ${former.place}${former.rows}, and would now go to ${plan.place}${plan.rows}`,
        ]);
      await forget?.(table, former.place !== plan.place);
    }
    const values = [table.schema, table.table, JSON.stringify(plan)].map(textLiteral).join(", ");
    statements.push(`REPLACE INTO ${name} (id, cp_schema, cp_table, plan) VALUES (${id}, ${values})`);
  }
  await saveAll(target, statements);
}

/** Of the sources that `condition` selects by `id`. */
export async function readPlans(target: Target, condition: string, signal: AbortSignal) {
  const rows = await rowsIfThere(
    target,
    `SELECT id, cp_schema, cp_table, plan FROM ${target.metaTable("copy_plan")} WHERE ${condition}`,
    signal,
  );
  return (rows ?? []).map((row) => {
    const [id = "", schema = "", table = "", plan = ""] = row.map((cell) => textOf(cell ?? ""));
    return { id, schema, table, plan: JSON.parse(plan) as Plan };
  });
}

function planOf({ schema, table, extracted }: Route, where: string): Plan {
  const added = extracted.map(({ column, value }) => ` with ${column} = '${value}'`).join("");
  return { place: quoteTable(schema, table), rows: where === "" ? added : `${added} where ${where}` };
}
