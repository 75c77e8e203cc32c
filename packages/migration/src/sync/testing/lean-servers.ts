/** Servers for tests of small histories. All but `other` log no more about columns than they do by default. */
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll } from "vitest";
import { world } from "./running-unit.ts";

const starters = {
  mariadb: () => startMariadb(world, { settings: { "binlog-row-metadata": "NO_LOG" } }),
  other: () => startMariadb(world),
  mysql: () => startMysql(world, { settings: { "binlog-row-metadata": "MINIMAL" }, gtid: true }),
  mysql8: () => startMysql(world, { release: "mysql-8", settings: { "binlog-row-metadata": "MINIMAL" } }),
};

/** Starts them side by side; they end with `stack`. */
export async function startLeanServers<Name extends keyof typeof starters>(
  stack: AsyncDisposableStack,
  ...names: readonly Name[]
): Promise<Record<Name, DatabaseServer>> {
  const started = await Promise.all(names.map(async (name) => [name, stack.use(await starters[name]())] as const));
  return Object.fromEntries(started) as Record<Name, DatabaseServer>;
}

export let mariadb: DatabaseServer;
export let other: DatabaseServer;
export let mysql: DatabaseServer;
export let mysql8: DatabaseServer;

/** Sets those of these names for all tests of one file. */
export function useLeanServers(...names: readonly (keyof typeof starters)[]): void {
  const stack = new AsyncDisposableStack();
  beforeAll(async () => {
    ({ mariadb, other, mysql, mysql8 } = await startLeanServers(stack, ...names));
  });
  afterAll(() => stack.disposeAsync());
}
