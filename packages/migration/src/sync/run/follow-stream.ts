/** Runs the reader, and everything that watches beside it, until the stream ends or has to start again. */

import { type Logger, TaskGroup, type World } from "@skein/base";
import { type Position, quoteTable } from "@skein/mysql";
import { rebuildFullText } from "../../copy/tables/full-text.ts";
import { dmErrors } from "../../errors.ts";
import type { SourceShards } from "../../shard/source-shards.ts";
import { comparedKey } from "../../target/row-warning-store.ts";
import type { Target } from "../../target/target.ts";
import type { ComparisonQueue } from "../guards/core/altered-tables.ts";
import type { RowWarnings } from "../guards/row-warnings.ts";
import type { LogOrder } from "../log/core/log-order.ts";
import type { LogReader } from "../log/log-reader.ts";
import { lookRegularly } from "../look-regularly.ts";
import type { Progress } from "../progress.ts";
import type { Applier } from "../rows/applier.ts";
import { watchPlans } from "../rows/watch-plans.ts";
import type { Statements } from "../statements.ts";
import type { Tables } from "../tables/tables.ts";
import type { OutdatedTable, TargetDefinitions } from "../tables/target-definitions.ts";

export type Work = (signal: AbortSignal) => Promise<void>;

export interface StreamParts {
  readonly clock: World["clock"];
  readonly log: Logger;
  readonly order: LogOrder;
  /** The source's position when the run began. */
  readonly sourceEnd: Position;
  readonly target: Target;
  readonly reader: LogReader;
  readonly applier: Applier;
  readonly statements: Statements;
  readonly progress: Progress;
  readonly tables: Tables;
  readonly targets: TargetDefinitions;
  readonly shards: SourceShards | null;
  readonly altered: ComparisonQueue | null;
  readonly warnings: RowWarnings;
}

const everySecond = { pauseMsMin: 1000, pauseFactor: 0 };

/** Ends the group once the reader stops at a transaction boundary. */
const endOfWork = new DOMException("replication has come to its end", "AbortError");

/** Returns true if it stopped the reader itself, to go back for released shards or to get new plans. */
export async function followStream(parts: StreamParts, guards: readonly Work[], signal: AbortSignal): Promise<boolean> {
  const { clock, log, order, sourceEnd, target, reader, applier, statements, progress, tables, targets, shards, altered, warnings } = parts;
  const { transactions } = progress;
  let wasStopped = false;
  const stream = {
    applied: () => applier.applied,
    // The first statement may be one that a killed run has left half done, and nothing must come between.
    mayGoBack: () => progress.transactions > transactions || order.reaches(applier.applied, sourceEnd),
    stop: () => {
      wasStopped = true;
      reader.stop();
    },
  };
  let outdated: readonly OutdatedTable[] = [];
  const report = (found: readonly OutdatedTable[]) => {
    if (statements.current !== null || !stream.mayGoBack()) return;
    log.info("replication starts again, since tables were altered in the target", { tables: found.map(({ name }) => name) });
    outdated = found;
    for (const table of found) altered?.add(tables.writtenTo(table), true);
    stream.stop();
  };
  const isQuiet = () => applier.isIdle && !applier.isBuilding && !applier.isPartial;
  const beside: Work[] = [
    ...guards,
    (own) => warnings.watch(clock, target, own),
    // While the source is idle, no transaction would notice that the target has lost earlier ones.
    (own) => lookRegularly(parts, everySecond, () => target.confirmCommits(own), own),
    (own) => watchPlans({ clock, log, tables, targets, isQuiet, report }, own),
    ...(shards === null ? [] : [(own: AbortSignal) => shards.watch(stream, own)]),
    (own) => progress.poll(own),
  ];
  await untilRead(reader, beside, signal);
  const written = outdated.filter((each) => tables.writtenTo(each).length > 0);
  for (const { schema, name, hasNewFullText } of written) if (hasNewFullText) await rebuildFullText(target, { schema, name }, signal);
  // With shards, the statements of other sources look the same, and are safe.
  if (shards !== null) return wasStopped;
  for (const table of written) {
    const name = quoteTable(table.schema, table.name);
    const what = table.hasOtherRole ? "a cascading foreign key from or to it" : "it";
    const reason = `${what} was altered in the target while its rows were written`;
    warnings.raise(table.hasOtherRole ? `${name} ${reason}` : comparedKey(name), () => dmErrors.rowsInDoubt([name, reason]));
  }
  await warnings.saveNew(target, signal);
  return wasStopped;
}

async function untilRead(reader: LogReader, beside: readonly Work[], signal: AbortSignal): Promise<void> {
  await using group = new TaskGroup(signal);
  for (const work of beside) group.spawn(work);
  group.spawn(async (own) => {
    await reader.follow(own);
    group.abort(endOfWork);
  });
  try {
    await group.join();
  } catch (error) {
    if (error !== endOfWork) throw error;
  }
}
