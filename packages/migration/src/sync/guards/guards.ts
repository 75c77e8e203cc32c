/** What a sync unit checks beside replication, and the warnings that come of it. */

import type { Logger, World } from "@skein/base";
import type { Position } from "@skein/mysql";
import { createFilterRisks } from "../../check/core/filter-risks.ts";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { forwardTaskOf } from "../../config/way-back-names.ts";
import { whereOf } from "../../copy/core/extra-args.ts";
import { endpointOf } from "../../endpoint.ts";
import type { EventFilter } from "../../filter/core/event-filter.ts";
import { differenceNames } from "../../findings.ts";
import type { SourceShards } from "../../shard/source-shards.ts";
import type { SyncStatus } from "../../unit.ts";
import type { Omissions } from "../omissions.ts";
import { WrittenRows } from "../rows/core/written-rows.ts";
import type { SourceLink } from "../source-link.ts";
import type { Tables } from "../tables/tables.ts";
import type { ComparisonQueue } from "./core/altered-tables.ts";
import { DefinitionGuard, type Replication } from "./definition-guard.ts";
import { FilterGuard } from "./filter-guard.ts";
import { MyisamWrites } from "./myisam-writes.ts";
import { RowGuard, type RowGuardOptions } from "./row-guard.ts";
import { RowWarnings } from "./row-warnings.ts";
import { SyncedGuard } from "./synced-guard.ts";
import { watchReplicas } from "./watch-replicas.ts";

export interface GuardedRun
  extends Pick<RowGuardOptions, "subtasks" | "pace" | "target" | "router" | "isMeantToKeepRows" | "filterEffects">,
    Pick<Replication, "filter" | "foldName" | "isOwnSource"> {
  readonly link: SourceLink;
  readonly flavor: "mysql" | "mariadb";
  readonly tables: Tables;
  readonly omissions: Pick<Omissions, "redefined">;
  readonly shards: SourceShards | null;
  /** Null if rows are not to be compared. */
  readonly altered: ComparisonQueue | null;
  readonly eventFilter: EventFilter;
  readonly filterZone: string;
  readonly isSequenceFiltered: (schema: string, table: string) => boolean;
  readonly hasApplied: (position: Position) => boolean;
}

export class Guards {
  readonly warnings: RowWarnings;
  readonly definitions: DefinitionGuard;
  readonly filters: FilterGuard | null;
  readonly written = new WrittenRows();
  readonly #task: { readonly world: World; readonly log: Logger; readonly config: SubtaskConfig };
  #rows: RowGuard | null = null;
  #synced: SyncedGuard | null = null;
  #omissions: GuardedRun["omissions"] | null = null;

  constructor(world: World, log: Logger, config: SubtaskConfig) {
    const warnings = new RowWarnings(log, config);
    const source = endpointOf(config.from);
    this.#task = { world, log, config };
    this.warnings = warnings;
    this.definitions = new DefinitionGuard(world, log, { source, target: endpointOf(config.to) }, warnings);
    const checksFilters = config.syncer.compareRows !== false && config.expressionFilters.length > 0;
    this.filters = checksFilters ? new FilterGuard({ world, log, source, warnings }) : null;
  }

  status(): Pick<SyncStatus, "warnings" | "excused" | "uncomparedTables"> {
    const unsampled = this.#rows === null ? [] : this.#rows.waiting;
    const excused = differenceNames(this.#omissions?.redefined ?? []);
    return { ...this.definitions.status(unsampled && [...unsampled, ...(this.filters?.waiting ?? [])]), excused };
  }

  /** Before a status says `synced`. */
  async confirm(): Promise<void> {
    await this.#synced?.confirm();
  }

  /** What has to run beside the reader. */
  begin(run: GuardedRun): ((signal: AbortSignal) => Promise<void>)[] {
    const { world, log } = this.#task;
    const { warnings, written, definitions } = this;
    const { target, router, altered, hasApplied } = run;
    const isOtherFamily = run.flavor !== target.flavor;
    const rows = altered === null ? null : new RowGuard({ ...run, ...this.#task, warnings, written, altered, isOtherFamily }, this.#rows);
    const replicated = () => definitions.sequences.filter(({ schema, name }) => !run.isSequenceFiltered(schema, name));
    const myisam = altered && new MyisamWrites({ router, tables: () => definitions.myisamTables, queue: altered, hasApplied });
    const synced = new SyncedGuard({ ...this.#task, router, sequences: replicated, myisam, hasApplied });
    this.#rows = rows;
    this.#synced = synced;
    this.#omissions = run.omissions;
    return [
      (signal) => definitions.watch(this.#replication(run), signal),
      (signal) => watchReplicas({ clock: world.clock, log, source: run.link, target, warnings }, signal),
      (signal) => synced.watch(signal),
      async (signal) => await rows?.watch(signal),
      async (signal) => await this.filters?.watch(run.filterZone, signal),
    ];
  }

  #replication(run: GuardedRun): Replication {
    const { target, filter, isOwnSource, router, foldName, tables, shards, subtasks, eventFilter, hasApplied } = run;
    const { config } = this.#task;
    return {
      target,
      filter,
      isOwnSource,
      router,
      foldName,
      tables,
      hasApplied,
      formerCollations: config.formerCollations,
      isWayBack: forwardTaskOf(config) !== null,
      filterRisks: createFilterRisks({ ...config, where: whereOf(config) }, (schema, table) => tables.isWanted(schema, table)),
      tracked: (schema, table) => (shards?.holds.isEmpty === false ? null : tables.current(schema, table)),
      sharesSchemas: async (signal) => shards !== null && (await subtasks?.(signal))?.length !== 1,
      mayKeep: (schema, table) => shards !== null || eventFilter.hasRulesFor(schema, table),
    };
  }
}
