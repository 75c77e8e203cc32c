/** Compares tables with the source at the end of a task that does not replicate. */
import { type CodedError, timeLimit, type World } from "@skein/base";
import { quoteTable } from "@skein/mysql";
import { readCatalog } from "../../compare/catalog.ts";
import type { ComparedTable } from "../../compare/core/compared-table.ts";
import { describeDifference } from "../../compare/core/rows.ts";
import { type Scope, scopeOfTask } from "../../compare/core/scope.ts";
import type { Findings } from "../../compare/row-comparer.ts";
import { createServers, type Readers } from "../../compare/servers.ts";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { dmErrors, isServerFault } from "../../errors.ts";
import type { Router } from "../../filter/core/router.ts";
import { isStructureChange } from "../../target/target-errors.ts";

/** An application may be waiting for the task to finish. */
export const comparingMsMax = 10_000;

export interface CopiedRun {
  readonly world: World;
  readonly config: SubtaskConfig;
  readonly router: Router;
}

export type Pass = (servers: Readers, id: string, table: ComparedTable, signal: AbortSignal) => Promise<CodedError | null>;

interface Comparison {
  readonly tables: readonly { readonly schema: string; readonly table: string }[];
  readonly msMax: number;
  readonly scope?: Partial<Scope>;
  /** Each goes over the tables in which the earlier ones found nothing. */
  readonly passes: readonly Pass[];
}

/** Returns what was found until the time was up or a server was lost, by the quoted name of the target's table. */
export async function compareCopied(
  { world, config, router }: CopiedRun,
  { tables, msMax, scope, passes }: Comparison,
  signal: AbortSignal,
): Promise<Map<string, CodedError>> {
  if (tables.length === 0) return new Map();
  const names = new Set(tables.map(({ schema, table }) => quoteTable(schema, table)));
  const chosen: Scope = {
    ...scopeOfTask(config),
    ...scope,
    includes: (schema, table) => names.has(quoteTable(schema, table)),
    route: (schema, table) => router.route(schema, table),
  };
  const warnings = new Map<string, CodedError>();
  using limit = timeLimit(world.clock, msMax, [signal]);
  await using servers = createServers(world, [config.from], config.to, 1);
  try {
    const pairings = await readCatalog({ servers, scopes: [chosen], keysOnly: false }, new Map(), limit.signal);
    for (const pass of passes) {
      for (const { id, table } of pairings) {
        const warning = table === null || warnings.has(id) ? null : await pass(servers, id, table, limit.signal).catch(nullWhenChanged);
        if (warning !== null) warnings.set(id, warning);
      }
    }
  } catch (error) {
    signal.throwIfAborted();
    if (!limit.isOver && !isServerFault(error)) throw error;
    world.log.info("not all copied rows were compared", { task: config.name, error });
  }
  return warnings;
}

export function warningOf(id: string, table: ComparedTable, { differences }: Findings): CodedError | null {
  const [first] = differences;
  return first === undefined ? null : dmErrors.copiedRowsDiffer([id, differences.length, describeDifference(table, first)]);
}

function nullWhenChanged(error: unknown): null {
  if (isStructureChange(error)) return null;
  throw error;
}
