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

export let mariadb: DatabaseServer;
export let other: DatabaseServer;
export let mysql: DatabaseServer;
export let mysql8: DatabaseServer;

/** Sets those of these names for all tests of one file. The result holds them too, for tests that choose one by its name. */
export function useLeanServers<Name extends keyof typeof starters>(...names: readonly Name[]): Readonly<Record<Name, DatabaseServer>> {
  const stack = new AsyncDisposableStack();
  const started = {} as Record<keyof typeof starters, DatabaseServer>;
  beforeAll(async () => {
    await Promise.all(names.map(async (name) => (started[name] = stack.use(await starters[name]()))));
    ({ mariadb, other, mysql, mysql8 } = started);
  });
  afterAll(() => stack.disposeAsync());
  return started;
}
