/**
 * `validation repair`: makes rows of the target equal to the source's while replication runs.
 *
 * A row is written only if its difference is confirmed. Before the commit, with the rows locked in the target, the source's log is
 * read to its end. If it names none of them, no change is on its way, and later ones will wait for the locks.
 */
import { hexDigest } from "@skein/base";
import { openConnection, unquoteTable } from "@skein/mysql";
import { describeDifference, rowByRow } from "../compare/core/rows.ts";
import { readKeptRows, settleWithoutExtraRows } from "../compare/extra-rows.ts";
import type { Confirmed, LiveComparison } from "../compare/live-comparison.ts";
import type { Servers } from "../compare/servers.ts";
import { drain, openTaskComparison, type RunningTask, serversOf, settle } from "../compare/task-comparison.ts";
import { dmErrors } from "../errors.ts";
import { selectionOf } from "../filter/core/table-selection.ts";
import { tableName } from "../shard/core/group.ts";
import { packetBytesSpare } from "../sync/rows/core/statement-groups.ts";
import { textOf } from "../target/core/meta-tables.ts";
import type { Omission } from "../target/core/omission.ts";
import { lenientMode, strictMode } from "../target/core/strictness.ts";
import { presentOmissions } from "../target/omission-store.ts";
import { presentWarnings } from "../target/row-warning-store.ts";
import { codedTargetError, duplicateIn } from "../target/target-errors.ts";
import { repairedRows, repairStatements } from "./core/repair-statements.ts";
import { listErrors, operateErrors, reopenRow } from "./error-rows.ts";

export interface RepairRequest {
  /** Compare every row instead of the validator's unprocessed errors. */
  readonly allRows: boolean;
  /** Also delete rows that only the target has where they may be meant to stay. */
  readonly deleteExtra?: boolean;
  /** The id of the plan to carry out; empty to only show it. */
  readonly apply: string;
}

export interface RepairOutcome {
  /** Empty if there is nothing to write. */
  readonly plan: string;
  readonly lines: readonly string[];
  readonly repaired: number;
  /** What could not be shown to be equal, apart from the plan. */
  readonly remaining: readonly string[];
  /** The warnings about rows that ended because every table is equal. */
  readonly cleared: readonly string[];
}

const planRowsMax = 10_000;
const shownPerTableMax = 20;
const verbs = ["delete", "insert", "overwrite"] as const;

export async function repair(task: RunningTask, request: RepairRequest, signal: AbortSignal): Promise<RepairOutcome> {
  await using servers = serversOf(task);
  const drained = () => drain(task, servers, signal);
  const starts = await drained();
  const warnings = await presentWarnings(servers.target.pool, task.subtasks, signal);
  const omissions = await presentOmissions(servers.target.pool, task.subtasks, signal);
  const live = await openTaskComparison(task, servers, starts, signal);
  const errors = await reopenErrors(task, servers, live, signal);
  if (request.allRows) for (const { ledger } of live.tables.values()) ledger.needsScan = true;
  const isWanted = (id: string) => request.allRows || errors.some(({ dstTable }) => dstTable === id);
  const kept = request.deleteExtra === true ? () => null : await readKeptRows(task, servers, signal);
  const left = await settleWithoutExtraRows(live, drained, kept, signal);
  const remaining = (planned: readonly Confirmed[]) => [
    ...left.filter(({ id }) => isWanted(id)).map(({ text }) => `${text}. They are deleted only with --delete-extra.`),
    ...describeRemaining(live, planned, isWanted),
  ];
  const planned = live.confirmed
    .filter(({ pairing }) => isWanted(pairing.id))
    .toSorted((a, b) => (placeOf(a) < placeOf(b) ? -1 : 1))
    .slice(0, planRowsMax);
  const rows = planned.flatMap((each) => rowByRow(each.table, each.difference).map((difference) => ({ ...each, difference })));
  const plan = planned.length === 0 ? "" : hexDigest("sha256", Buffer.from(rows.map(stepOf).toSorted().join("\n"))).slice(0, 12);
  const lines = describePlan(rows);
  // A warning's table may have been renamed or have passed its rows on, so only the whole task can prove it wrong.
  const clearIfEqual = async () => {
    if (!request.allRows || remaining([]).length > 0) return [];
    await omissions.clear(settledBy(live, task));
    return await warnings.clear();
  };
  if (request.apply === "") return { plan, lines, repaired: 0, remaining: remaining(planned), cleared: await clearIfEqual() };
  if (request.apply !== plan) throw dmErrors.repairPlanChanged([]);

  await write(task, servers, live, rows, signal);
  for (const { pairing, difference } of planned) live.tables.get(pairing.id)?.ledger.change(difference.key, "update");
  await settle(live, drained, signal);
  for (const config of task.subtasks) {
    const ids = errors.filter((error) => error.source === config.sourceId && isEqual(live, error.dstTable, error.key)).map(({ id }) => id);
    await operateErrors(servers.target.pool, config, "ResolveErrOp", ids, signal);
  }
  return {
    plan,
    lines,
    repaired: verbs.reduce((sum, verb) => sum + rowCount(rows, verb), 0),
    remaining: remaining([]),
    cleared: await clearIfEqual(),
  };
}

/** `validation clear-warnings`: the operator accepts the rows as they are. */
export async function clearWarnings(task: RunningTask, signal: AbortSignal): Promise<string[]> {
  await using servers = serversOf(task);
  return await (await presentWarnings(servers.target.pool, task.subtasks, signal)).clear();
}

/** A comparison says nothing about a table that only the target still has. */
function settledBy(live: LiveComparison, { subtasks }: RunningTask): (omission: Omission) => boolean {
  const routers = subtasks.map((subtask) => selectionOf(subtask).router);
  return ({ table, cause }) => {
    const { schema, name } = unquoteTable(table);
    return cause !== "dropped" || name === "" || routers.some((router) => live.tables.has(tableName(router.route(schema, name))));
  };
}

async function reopenErrors({ subtasks }: RunningTask, servers: Servers, live: LiveComparison, signal: AbortSignal) {
  const lists = await Promise.all(subtasks.map((config) => listErrors(servers.target.pool, config, "NewErr", planRowsMax, signal)));
  return lists.flat().map((error) => ({ ...error, key: reopenRow(live, error.dstTable, error.stored) }));
}

function isEqual(live: LiveComparison, id: string, key: string | null): boolean {
  const watched = live.tables.get(id);
  if (watched === undefined || watched.pairing.table === null || watched.ledger.needsScan) return false;
  return key === null ? watched.ledger.isEmpty : !watched.ledger.rows.has(key);
}

async function write({ world }: RunningTask, servers: Servers, live: LiveComparison, planned: readonly Confirmed[], signal: AbortSignal) {
  const checkUnchanged = async () => {
    const changes = await live.changesSince(live.marks, signal);
    if (planned.some(({ pairing, difference }) => changes.has(pairing.id, difference.key))) throw dmErrors.repairPlanChanged([]);
  };
  await checkUnchanged(); // tables without transactions cannot take the writes back
  const session = { time_zone: "+00:00", foreign_key_checks: "0" };
  await using target = await openConnection(world, servers.target.endpoint, { mode: "bytes", session, signal });
  const statements = repairStatements(planned);
  // A server answers a larger one only by closing the connection.
  const bytesMax = Number((await target.query("SELECT @@max_allowed_packet", signal)).rows[0]?.[0]);
  const tooLarge = statements.find(({ sql }) => sql.length > bytesMax - packetBytesSpare);
  if (tooLarge !== undefined) throw dmErrors.repairTooLarge([tooLarge.sql.length, bytesMax]);
  await target.executeAll(["SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED", "BEGIN"], signal);
  for (const { table, sql, rows, isStrict } of statements) {
    const mode = `SET SESSION sql_mode = '${isStrict ? strictMode : lenientMode}'`;
    const [, result] = await target.executeAll([mode, sql], signal).catch((error: unknown) => {
      const duplicate = duplicateIn(error);
      throw duplicate === null ? codedTargetError(error, sql) : dmErrors.repairCollides([table, textOf(duplicate.serverMessage)]);
    });
    if (result?.affectedRows !== rows) throw dmErrors.repairPlanChanged([]);
  }
  await world.faults.at("repair:written");
  await checkUnchanged();
  await target.execute("COMMIT", signal);
}

const placeOf = ({ pairing, difference }: Confirmed) => `${pairing.id} ${difference.key}`;
const stepOf = (row: Confirmed) => `${placeOf(row)} ${Object.values(repairedRows(row.difference)).join()}`;

const rowCount = (planned: readonly Confirmed[], verb: (typeof verbs)[number]) =>
  planned.reduce((sum, { difference }) => sum + repairedRows(difference)[verb], 0);

function describePlan(planned: readonly Confirmed[]): string[] {
  return [...Map.groupBy(planned, ({ pairing }) => pairing.id)].flatMap(([id, rows]) => {
    const counts = verbs.filter((verb) => rowCount(rows, verb) > 0).map((verb) => `${verb} ${rowCount(rows, verb)}`);
    const shown = rows.slice(0, shownPerTableMax).map(({ table, difference }) => `  ${describeDifference(table, difference)}`);
    return [`${id}: ${counts.join(", ")}`, ...shown, ...(rows.length > shown.length ? ["  …"] : [])];
  });
}

function describeRemaining(live: LiveComparison, planned: readonly Confirmed[], isWanted: (id: string) => boolean): string[] {
  const { confirmed } = live;
  return [...live.tables.values()].flatMap(({ pairing, ledger }) => {
    if (!isWanted(pairing.id)) return [];
    if (pairing.table === null) return [`${pairing.id} was not compared: ${pairing.reason}`];
    const count = (rows: readonly Confirmed[]) => rows.filter((row) => row.pairing === pairing).length;
    if (count(confirmed) > count(planned)) return [`${pairing.id}: ${count(confirmed) - count(planned)} more rows differ`];
    if (ledger.needsScan) return [`${pairing.id} was not compared completely: it keeps changing, or too many rows differ`];
    const changing = ledger.rows.size - count(confirmed);
    return changing === 0 ? [] : [`${pairing.id}: ${changing} rows were changing and could not be compared`];
  });
}
