import { statementTables } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { addedReferences } from "./core/cascades.ts";
import { type StatementPlace, type TableRef, tableName } from "./core/group.ts";
import type { Cause, Standing } from "./core/holds.ts";
import { type Part, refOf } from "./core/parts.ts";
import type { LoggedStatement, ShardDdlOptions, TablePart, Turn } from "./shard-statement.ts";

export class PartHolds {
  readonly #options: ShardDdlOptions;
  readonly #logged: Pick<LoggedStatement, "event" | "place">;
  #hasHeld = false;

  constructor(options: ShardDdlOptions, logged: Pick<LoggedStatement, "event" | "place">) {
    this.#options = options;
    this.#logged = logged;
  }

  /** Whether the statement has begun a hold. */
  get hasHeld(): boolean {
    return this.#hasHeld;
  }

  /** A table that is renamed from a held one, created like it, or gets joined to it by cascades is held as well. */
  async isDue(part: TablePart, { place }: Turn): Promise<boolean> {
    const { shards } = this.#options;
    const having = (standing: Standing, keys: readonly string[]) =>
      keys.filter((key) => shards.holds.standing(key, this.#logged.place, place) === standing);
    const own = this.#holdKeys(part);
    if (having("applied", own).length === own.length) return false;
    const joined = part.statements.flatMap(addedReferences).length > 0 ? this.#withJoined(part) : [];
    const [held] = having("held", [...own, ...joined.map((table) => shards.holdKey(table))]);
    if (held === undefined) return true;
    const cause = shards.holds.causeOf(held) as Cause;
    const keys = having("due", [...(own.includes(held) ? own : []), ...this.#keysToHold(joined, cause)]);
    if (keys.length > 0) await this.#hold(keys, place, cause);
    return having("held", own).length === 0;
  }

  /** For a part that waits for the other shards of its group. */
  async holdFor(part: TablePart, { place }: Turn): Promise<void> {
    const { shards } = this.#options;
    const { file, offset } = this.#logged.place.start;
    const start = { file, offset };
    const cause = {
      target: shards.targetOf(part.table),
      shard: part.table,
      start,
      loggedMs: this.#logged.event.timestamp * 1000,
      instructions: shards.instructionsAt(start),
    };
    const joined = this.#keysToHold(this.#withJoined(part), cause);
    await this.#hold([...this.#holdKeys(part), shards.holdKey(part.table), ...joined], place, cause);
  }

  #holdKeys({ statements }: Part): string[] {
    const names = statements.flatMap((each) => [...statementTables(each), ...(each.kind === "createTableLike" ? [each.like] : [])]);
    return [...new Set(names.map((name) => this.#options.shards.holdKey(refOf(name))))];
  }

  #withJoined({ table, statements }: TablePart): TableRef[] {
    const { shards, tables } = this.#options;
    return [table, ...shards.joinedByCascades(table, statements.flatMap(addedReferences))].filter((each) =>
      tables.isWanted(each.schema, each.table),
    );
  }

  /** Tables joined by cascades wait together, unless one of them is a shard that has yet to reach the statement. */
  #keysToHold(joined: readonly TableRef[], cause: Cause): string[] {
    const { shards, definitions } = this.#options;
    const target = tableName(cause.target);
    if (joined.every((each) => tableName(shards.targetOf(each)) !== target || tableName(each) === tableName(cause.shard)))
      return joined.map((each) => shards.holdKey(each)).filter((key) => shards.holds.standing(key, this.#logged.place) === "due");
    definitions.warn(`${target} cascades`, () => dmErrors.shardCascades([target]));
    return [];
  }

  async #hold(keys: readonly string[], place: StatementPlace, cause: Cause): Promise<void> {
    const { shards, beforeExecute, applied } = this.#options;
    await beforeExecute();
    for (const key of keys) shards.holds.hold(key, applied(), place, cause);
    this.#hasHeld = true;
  }
}
