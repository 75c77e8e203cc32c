/** Compares schemas of two servers that nobody is writing to. */
import type { World } from "@skein/base";
import type { DbConfig } from "../config/subtask-config.ts";
import { dmErrors } from "../errors.ts";
import { listTables, readCatalog } from "./catalog.ts";
import { nameOf } from "./core/compared-table.ts";
import { describeDifference } from "./core/rows.ts";
import { scopeOfSchemas } from "./core/scope.ts";
import { type CompareLimits, RowComparer } from "./row-comparer.ts";
import { createServers } from "./servers.ts";

export interface CompareRequest {
  readonly source: DbConfig;
  readonly target: DbConfig;
  readonly schemas: readonly string[];
  readonly limits?: CompareLimits;
}

export interface TableVerdict {
  readonly table: string;
  readonly rows: number;
  /** A line each. Empty if the tables are equal. */
  readonly differences: readonly string[];
}

const shownMax = 20;

export async function* compareServers(world: World, request: CompareRequest, signal: AbortSignal): AsyncGenerator<TableVerdict> {
  const { schemas } = request;
  await using servers = createServers(world, [request.source], request.target, 1);
  for (const [side, { pool, endpoint }] of [
    ["source", servers.at(0)],
    ["target", servers.target],
  ] as const) {
    await pool.query("SELECT 1", signal).catch((error: unknown) => {
      signal.throwIfAborted();
      throw dmErrors.comparedServer([side, `${endpoint.host}:${endpoint.port}`], error);
    });
  }
  const pairings = await readCatalog({ servers, scopes: [scopeOfSchemas(schemas)], keysOnly: false }, new Map(), signal);
  const empty = schemas.find((schema) => !pairings.some(({ target }) => target.schema === schema));
  if (empty !== undefined) throw dmErrors.nothingToCompare([`database ${empty}`]);
  for (const { id, table, reason } of pairings) {
    if (table === null) {
      yield { table: id, rows: 0, differences: [reason] };
      continue;
    }
    const comparer = new RowComparer(servers, request.limits);
    const found = await comparer.scan(table, signal);
    const more = found.differences.length - shownMax;
    const differences = [
      ...table.targetOnly.map((name) => `only the target has the column ${name}`),
      ...found.differences.slice(0, shownMax).map((difference) => describeDifference(table, difference)),
      ...(more > 0 ? [`and ${more} more`] : []),
      ...(found.isComplete ? [] : ["stopped early: too many rows differ"]),
    ];
    yield { table: id, rows: comparer.rows, differences };
  }
  const paired = new Set(pairings.map(({ id }) => id));
  for (const place of await listTables(servers.target, signal))
    if (schemas.includes(place.schema) && !paired.has(nameOf(place)))
      yield { table: nameOf(place), rows: 0, differences: ["the source does not have this table"] };
}
