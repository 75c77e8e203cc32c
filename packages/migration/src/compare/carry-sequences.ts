/**
 * MariaDB does not log the numbers that a column's default takes from a sequence if the statement has to lock other tables in advance, as
 * for a trigger, a function or the parent of a foreign key. So the target's sequences are raised to what the source's show.
 */
import { MysqlServerError, quoteTable } from "@skein/mysql";
import { tableKind } from "../copy/core/row-rules.ts";
import { lagsBehind, stateColumns } from "../sync/rows/core/sequence-states.ts";
import { bytesOf } from "../target/core/meta-tables.ts";
import type { Pairing, TablePlace } from "./catalog.ts";
import type { Servers } from "./servers.ts";

export interface SequencePair {
  readonly source: TablePlace;
  readonly target: TablePlace;
}

export const isSequence = ({ table }: Pairing): boolean => table !== null && tableKind(table.target.definition) === "sequence";

/** `caughtUp`, after the sequences among the `pairings` have been carried. */
export async function caughtUpWithSequences<T>(
  servers: Servers,
  pairings: readonly Pairing[],
  caughtUp: () => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  const pairs = pairings.filter(isSequence).flatMap(({ sources, target }) => sources.map((source) => ({ source, target })));
  await carrySequences(servers, pairs, caughtUp, signal);
  return await caughtUp();
}

/** `caughtUp` waits until the target has all that the sources have logged. It is called only if a sequence is behind. */
export async function carrySequences(
  servers: Servers,
  pairs: readonly SequencePair[],
  caughtUp: () => Promise<unknown>,
  signal: AbortSignal,
): Promise<void> {
  const lagging = [];
  for (const pair of pairs) {
    const state = await stateAt(servers, pair.source, signal);
    if (lagsBehind(await stateAt(servers, pair.target, signal), state)) lagging.push({ ...pair, state });
  }
  if (lagging.length === 0) return;
  await caughtUp();
  for (const { source, target, state } of lagging) {
    if (!lagsBehind(await stateAt(servers, target, signal), state)) continue;
    // The source may have restarted or replaced it since.
    const now = await stateAt(servers, source, signal);
    if (now.join() !== state.join() && !lagsBehind(state, now)) continue;
    await raise(servers, target, state, signal);
  }
}

/** A number that somebody took in the target has left a cache there, which the source may have used since. Call it while nothing replicates. */
export async function dropCachedNumbers(servers: Servers, pairings: readonly Pairing[], signal: AbortSignal): Promise<void> {
  for (const { target } of pairings.filter(isSequence)) {
    const state = await stateAt(servers, target, signal);
    if (state.length > 0) await raise(servers, target, state, signal);
  }
}

type State = readonly (string | null)[];

async function raise(servers: Servers, target: TablePlace, state: State, signal: AbortSignal): Promise<void> {
  await servers.target.pool.execute(`DO SETVAL(${sqlName(target)}, ${state[0]}, 0, ${state.at(-1)})`, signal);
}

const sqlName = ({ schema, name }: TablePlace) => bytesOf(quoteTable(schema, name));

/** Empty if there is no such sequence, which the comparisons report. */
async function stateAt(servers: Servers, place: TablePlace, signal: AbortSignal): Promise<State> {
  try {
    return (await servers.at(place.server).pool.query(`SELECT ${stateColumns} FROM ${sqlName(place)} LIMIT 1`, signal)).rows[0] ?? [];
  } catch (error) {
    if (error instanceof MysqlServerError) return [];
    throw error;
  }
}
