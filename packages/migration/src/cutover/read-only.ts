/** Stopping and allowing a server's writes. */
import { MysqlServerError } from "@skein/mysql";
import { visibleRole } from "../check/replicated-changes.ts";
import type { Server } from "../compare/servers.ts";
import { dmErrors } from "../errors.ts";

/** New writes queue up while the statement waits for running ones. */
export const lockWaitSeconds = 10;

export async function isReadOnly({ pool }: Server, signal: AbortSignal): Promise<boolean> {
  const { rows } = await pool.query("SELECT @@GLOBAL.read_only", signal);
  return !["0", "OFF"].includes(rows[0]?.[0] ?? "0");
}

/** `unchanged` only tests the privilege. */
export function setReadOnly(server: Server, name: string, value: "ON" | "OFF" | "unchanged", signal: AbortSignal): Promise<void> {
  return assign(server, name, `SET GLOBAL read_only = ${value === "unchanged" ? "@@GLOBAL.read_only" : value}`, signal);
}

/** Null if the server has no such variable, like MariaDB. */
export async function superReadOnly({ pool }: Server, signal: AbortSignal): Promise<string | null> {
  return (await pool.query("SHOW GLOBAL VARIABLES LIKE 'super_read_only'", signal)).rows[0]?.[1] ?? null;
}

/** Stops administrators too, where the server can. `read_only = OFF` ends it. */
export async function setSuperReadOnly(server: Server, name: string, signal: AbortSignal): Promise<void> {
  if ((await superReadOnly(server, signal)) === "OFF") await assign(server, name, "SET GLOBAL super_read_only = ON", signal);
}

async function assign({ pool }: Server, name: string, assignment: string, signal: AbortSignal): Promise<void> {
  using lease = await pool.acquire(signal);
  try {
    // Not aborted: the server could still carry it out, after the undo.
    await lease.connection.executeAll(
      [`SET SESSION lock_wait_timeout = ${lockWaitSeconds}`, assignment],
      AbortSignal.timeout(lockWaitSeconds * 3000),
    );
  } catch (error) {
    throw error instanceof MysqlServerError ? dmErrors.cannotFreeze([name], error) : error;
  }
}

/** `read_only` does not stop what a replica receives. A server that does not tell counts as a primary. */
export async function roleOf({ pool }: Server, signal: AbortSignal): ReturnType<typeof visibleRole> {
  using lease = await pool.acquire(signal);
  return await visibleRole(lease.connection, signal);
}

/** Prepared XA transactions can still commit later. Null if the account may not list them. */
export async function countPrepared({ pool }: Server, signal: AbortSignal): Promise<number | null> {
  try {
    return (await pool.query("XA RECOVER", signal)).rows.length;
  } catch (error) {
    if (error instanceof MysqlServerError) return null;
    throw error;
  }
}
