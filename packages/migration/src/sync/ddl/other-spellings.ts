/** Sources that differ in `lower_case_table_names` give one statement's table two names, which the target may take for one. */
import { readTargetTable } from "../../copy/tables/structures.ts";
import { dmErrors } from "../../errors.ts";
import { tableName } from "../../shard/core/group.ts";
import { nullWhenClosed } from "../../target/target-errors.ts";
import type { PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";

export class OtherSpellings {
  readonly #options: DdlHandlerOptions;
  /** Listing the sources' tables is slow, and one that comes later is seen by its own source. */
  readonly #checked = new Set<string>();

  constructor(options: DdlHandlerOptions) {
    this.#options = options;
  }

  /** Call before a table is created. Warns with 26114 if another source fills it under another spelling: locks go by the exact name. */
  async check({ schema, name }: PlaceName, signal: AbortSignal): Promise<void> {
    const { tables, target, router, foldName, lowerCaseTableNames, taskTables, definitions } = this.#options;
    if (foldName("A") === "A" || !tables.isWanted(schema, name)) return;
    const route = router.route(schema, name);
    const own = tableName(route);
    if (this.#checked.has(own)) return;
    // Not through the cache, which would remember it as missing while another source's worker creates it.
    const isThere = (await readTargetTable(target, route, signal).catch(nullWhenClosed)) !== null;
    // Shards that run a statement together both find the target without the table.
    if (!isThere && lowerCaseTableNames === 0 && foldName(own) === own) return;
    const present = await taskTables(signal).catch((error: unknown) => {
      if (dmErrors.shardsUnknown.is(error)) return [];
      throw error;
    });
    const others = present.flatMap((each) => (each.isOwnSource ? [] : tableName(each.route)));
    this.#checked.add(own);
    const other = others.find((each) => each !== own && foldName(each) === foldName(own));
    if (other !== undefined) definitions.warn(`${own} is ${other}`, () => dmErrors.sameTargetTable([[own, other].toSorted()]));
  }
}
