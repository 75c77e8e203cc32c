/** Works out how a table was at replication's position when neither a copy nor a checkpoint tells: from both servers and the binlog. */

import {
  type Connection,
  type DdlStatement,
  fitsLog,
  parseCreateTable,
  quoteTable,
  quoteText,
  statementTables,
  type TableDefinition,
  type TableMap,
} from "@skein/mysql";
import { withoutExtracted } from "../../extracted/core/columns.ts";
import { type Router, withSourceKeys } from "../../filter/core/router.ts";
import { isUnseen } from "../../shard/core/ask.ts";
import type { Member, TableRef } from "../../shard/core/group.ts";
import { signatureOf, structureOf } from "../../shard/core/structure.ts";
import { tableText } from "../../target/core/shown-table.ts";
import { showCreateTable } from "../../target/show-create.ts";
import type { Target } from "../../target/target.ts";
import { isMissingTable } from "../../target/target-errors.ts";
import { fateOf } from "../ddl/core/table-fate.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import { firstStructure, isAlike, lacksCharset, withFoundCharsets, withSourceCharsets, withSourceJson } from "./core/first-structure.ts";
import { withJsonChecks, withMariadbChecks } from "./core/past-checks.ts";
import { encodeDifferently, isRedefined, withPastEncodings } from "./core/past-encodings.ts";
import { columnHistory, isSameLayout, withLayoutOf, withPastDetails, withPastNames } from "./core/past-layout.ts";
import type { PendingAlters } from "./pending-alters.ts";
import type { TargetDefinitions } from "./target-definitions.ts";

export interface PastStructuresOptions {
  /** To the source, in text mode; opened again when it was lost. */
  readonly source: () => Promise<Connection>;
  readonly target: Target;
  readonly targets: TargetDefinitions;
  readonly pending: Pick<PendingAlters, "list">;
  readonly sourceFlavor: "mysql" | "mariadb";
  readonly router: Router;
  /** Null without `shard-mode`. */
  readonly shards: { member(table: TableRef): Member | undefined } | null;
}

interface Candidates {
  readonly present: TableDefinition | null;
  readonly target: TableDefinition | null;
  /** What has changed the table since, under its earlier names. Null if it was not traced. */
  readonly alters: readonly DdlStatement[] | null;
  readonly redefined: ReadonlySet<string>;
}

export class PastStructures {
  readonly #options: PastStructuresOptions;

  constructor(options: PastStructuresOptions) {
    this.#options = options;
  }

  /** For rows that were logged at this time. Null if that is ambiguous. */
  async ofRows(map: TableMap, loggedSeconds: number, signal: AbortSignal): Promise<TableDefinition | null> {
    const { schema, table } = map;
    const place = { schema, name: table };
    const found = await this.#candidates(place, place, false, signal, map);
    const { present, target, redefined } = found;
    const isDoubted = present !== null && target !== null && (!isAlike(present, target) || encodeDifferently(present, target));
    const sinceSeconds = await this.#changedSeconds(schema, table, loggedSeconds, isDoubted, signal);
    const past = sinceSeconds < loggedSeconds ? present : await this.#asItWas(found, signal);
    return firstStructure({ map, loggedSeconds, present: past === null ? null : { definition: past, sinceSeconds }, target, redefined });
  }

  /** `renamed`: what the statement at hand calls the table. The source has it by that name, and perhaps another one by the old name. */
  async beforeStatement(place: PlaceName, renamed: PlaceName | null, signal: AbortSignal): Promise<TableDefinition | null> {
    const found = await this.#candidates(place, renamed ?? place, true, signal);
    if (found.target !== null) return withSourceCharsets(found.target, await this.#asItWas(found, signal));
    return renamed === null ? found.present : null;
  }

  /** A merged table may have more columns than a shard, or another order, so the source's is better if it has not changed since. */
  async guess(schema: string, table: string, signal: AbortSignal): Promise<TableDefinition | null> {
    const place = { schema, name: table };
    const { present, target: there } = await this.#candidates(place, place, false, signal);
    if (there === null || present === null) return null;
    const target = withSourceKeys(withSourceJson(there, present.columns), this.#options.router, present);
    if (signatureOf(structureOf(target)) === signatureOf(structureOf(present)) && columnNames(target) === columnNames(present))
      return target;
    const changed = (await this.#options.pending.list(signal)).flatMap(statementTables);
    return changed.some((name) => name.schema === schema && name.name === table) ? target : present;
  }

  /** A table that was renamed may be found by its new name only now. */
  async withCharsets(definition: TableDefinition, loggedSeconds: number, signal: AbortSignal): Promise<TableDefinition> {
    const { schema, name } = definition;
    if (!definition.columns.some(lacksCharset)) return definition;
    const present = await this.present(schema, name, signal);
    if (present === null || (await this.#changedSeconds(schema, name, loggedSeconds, true, signal)) > loggedSeconds) return definition;
    return withFoundCharsets(definition, present);
  }

  async present(schema: string, table: string, signal: AbortSignal): Promise<TableDefinition | null> {
    try {
      const source = await this.#options.source();
      const text = tableText(await showCreateTable(source, quoteTable(schema, table), signal));
      return text === null ? null : parseCreateTable(text, { flavor: this.#options.sourceFlavor, schema });
    } catch (error) {
      if (isMissingTable(error)) return null;
      throw error;
    }
  }

  async #asItWas({ present, target, alters }: Candidates, signal: AbortSignal): Promise<TableDefinition | null> {
    if (present === null || target === null || !encodeDifferently(present, target)) return present;
    return withPastEncodings(present, target, alters ?? (await this.#options.pending.list(signal)));
  }

  /**
   * The two guesses at a table as it was here, both under its names of that time. `now` is the source's name for it, unless the binlog
   * knows better. If no statement explains why they differ, the target's follows the source's only if that `isTrusted`.
   */
  async #candidates(past: PlaceName, now: PlaceName, isTrusted: boolean, signal: AbortSignal, rows?: TableMap): Promise<Candidates> {
    const { pending } = this.#options;
    const isSame = (one: PlaceName, other: PlaceName) => one.schema === other.schema && one.name === other.name;
    const target = await this.#likeTarget(past.schema, past.name, signal);
    let present = await this.present(now.schema, now.name, signal);
    const asFound = { present, target, alters: null, redefined: new Set<string>() };
    // Spares most tables the search of the binlog.
    if (target === null) return asFound;
    if (
      present !== null &&
      isSameLayout(target, present) &&
      !encodeDifferently(present, target) &&
      (rows === undefined || fitsLog(rows, present))
    )
      return asFound;
    let fate = fateOf(past, await pending.list(signal));
    const { place } = fate ?? {};
    if (place === undefined) return asFound;
    if (!isSame(place, now)) {
      present = await this.present(place.schema, place.name, signal);
      fate = fateOf(past, await pending.list(signal));
    }
    if (present === null || fate === null || !isSame(fate.place, place)) return asFound;
    if (!isTrusted && fate.alters.length === 0 && isSame(place, past)) return asFound;
    return this.#undone(present, target, fate.alters) ?? asFound;
  }

  /** Null if the statements do not fit the tables. */
  #undone(present: TableDefinition, target: TableDefinition, statements: readonly DdlStatement[]): Candidates | null {
    const { sourceFlavor } = this.#options;
    const history = columnHistory(statements, target.columns);
    const { changes, touched } = history;
    const renamed = withPastNames(present, target, history, sourceFlavor);
    if (renamed === null) return null;
    const redefinitions = changes.flatMap((change) => ("column" in change && change.kind !== "addColumn" ? change.column : []));
    const typed = sourceFlavor === "mysql" ? withSourceJson(target, redefinitions) : target;
    const there = this.#hasMovedChecks ? withMariadbChecks(typed, renamed, history) : typed;
    const earlier = withPastDetails(renamed, there, history);
    const alters = [{ kind: "alterTable", table: { schema: target.schema, name: target.name }, changes } as const];
    return { present: earlier, target: withLayoutOf(there, earlier, touched), alters, redefined: touched };
  }

  get #hasMovedChecks(): boolean {
    return this.#options.sourceFlavor === "mariadb" && this.#options.target.flavor === "mysql";
  }

  async #likeTarget(schema: string, table: string, signal: AbortSignal): Promise<TableDefinition | null> {
    // Other shards may have changed the target since.
    const shard = this.#options.shards?.member({ schema, table });
    if (shard !== undefined && !isUnseen(shard)) return { ...shard.structure, schema, name: table };
    const route = this.#options.router.route(schema, table);
    const target = await this.#options.targets.get(route.schema, route.table, signal);
    if (target === null) return null;
    const own = { ...withoutExtracted(target, route), schema, name: table };
    return this.#hasMovedChecks ? withJsonChecks(own) : own;
  }

  /**
   * When the source's table got its present structure. The server's answer can be too early: MariaDB reads it from a file, whose clock
   * lags, and a session can set the time of its rows. So the binlog decides if the times are close or the structure `isDoubted`.
   */
  async #changedSeconds(schema: string, table: string, loggedSeconds: number, isDoubted: boolean, signal: AbortSignal): Promise<number> {
    const source = await this.#options.source();
    const { rows } = await source.query(
      `SELECT UNIX_TIMESTAMP(CREATE_TIME) FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${quoteText(schema)} AND TABLE_NAME = ${quoteText(table)}`,
      signal,
    );
    const seconds = Number(rows[0]?.[0] ?? Number.POSITIVE_INFINITY);
    if (seconds > loggedSeconds || (seconds < loggedSeconds - 1 && !isDoubted)) return seconds;
    const statements = await this.#options.pending.list(signal);
    if (isRedefined(schema, table, statements)) return loggedSeconds + 1;
    const wentWithSchema = fateOf({ schema, name: table }, statements) === null;
    return wentWithSchema ? seconds : Math.min(seconds, loggedSeconds - 1);
  }
}

const columnNames = ({ columns }: TableDefinition): string => JSON.stringify(columns.map(({ name }) => name.toLowerCase()));
