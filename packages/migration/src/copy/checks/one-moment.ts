/**
 * Tells at the end of a `full` task which tables may not be of the same moment as the others. Either they were read at another time, or
 * their name has changed hands: a snapshot holds rows, not names, and shows whichever table or partition has the name when it is read.
 */
import type { CodedError } from "@skein/base";
import { type Connection, MysqlServerError, quoteTable } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import type { CopyRun, CopyTable } from "../copy-run.ts";
import { outOfMoment, outsideLargest, type TableName } from "../core/snapshot-groups.ts";
import { storageIds } from "../core/storage-ids.ts";
import { countMoves, type SourceTable } from "../source/source.ts";
import { unloggedWrites } from "../source/unlogged-writes.ts";

/** What the source shows of the places of its rows, to be compared with a later look. */
export interface Storage {
  /** Null if the account may not see them. */
  readonly idsOf: ((table: TableName) => string) | null;
  readonly moves: string;
}

export async function readStorage(connection: Connection, signal: AbortSignal): Promise<Storage> {
  const moves = await countMoves(connection, signal);
  const view = connection.flavor === "mariadb" ? "INNODB_SYS_TABLES" : "INNODB_TABLES";
  try {
    const { rows } = await connection.query(`SELECT NAME, TABLE_ID FROM information_schema.${view}`, signal);
    return { idsOf: storageIds(rows), moves };
  } catch (error) {
    if (error instanceof MysqlServerError) return { idsOf: null, moves };
    throw error;
  }
}

/**
 * Not stored: if the task goes on to replicate, that brings the tables to one moment.
 *
 * @param before read before the first snapshot
 * @param present the source's tables now
 */
export async function momentWarnings(
  { config, tables, world }: CopyRun,
  before: Storage,
  present: readonly SourceTable[],
  connection: Connection,
  signal: AbortSignal,
): Promise<CodedError[]> {
  const copied = tables.filter(({ kind }) => kind === "table");
  const now = await readStorage(connection, signal);
  const isLogged = (await unloggedWrites(connection, copied, signal)) === "never";
  const seesIds = before.idsOf !== null && now.idsOf !== null;
  const createdAt = new Map(present.map((table) => [quoteTable(table.schema, table.table), table.createdAt]));
  const isReplaced = (table: CopyTable) =>
    createdAt.get(quoteTable(table.schema, table.table)) !== table.createdAt || (seesIds && before.idsOf(table) !== now.idsOf(table));
  const readLater = isLogged ? outOfMoment(copied.map(({ row }) => row)) : outsideLargest(copied, ({ readIn }) => readIn);
  const findings: [string, readonly TableName[]][] = [
    ["tables were created, altered, renamed or dropped during the copy", copied.filter(isReplaced)],
    [isLogged ? "the source was written to during the copy" : "the source does not log every write, so it may have changed", readLater],
    [
      "the source ran ALTER TABLE or RENAME TABLE during the copy, and the account needs PROCESS to see on which tables",
      seesIds || before.moves === now.moves ? [] : copied,
    ],
  ];
  const found = findings.filter(([, some]) => some.length > 0);
  const [first, ...others] = new Set(found.flatMap(([, some]) => some.map(({ schema, table }) => quoteTable(schema, table))));
  if (first === undefined) return [];
  const error = dmErrors.notOfOneMoment([first, others.length, found.map(([reason]) => reason).join("; ")]);
  world.log.warn("the copy is not a snapshot", { task: config.name, error });
  return [error];
}
