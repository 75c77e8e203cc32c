/** Two versions of each family, for all tests of one file. */
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll } from "vitest";
import { world } from "./running-unit.ts";

export let mariadb10: DatabaseServer;
export let mariadb11: DatabaseServer;
export let mysql8: DatabaseServer;
export let mysql9: DatabaseServer;

export function useFourServers(): void {
  const servers = new AsyncDisposableStack();
  beforeAll(async () => {
    const own = (server: DatabaseServer) => servers.use(server);
    [mariadb10, mariadb11, mysql8, mysql9] = await Promise.all([
      startMariadb(world, { release: "mariadb" }).then(own),
      startMariadb(world, { release: "mariadb-11" }).then(own),
      startMysql(world, { release: "mysql-8" }).then(own),
      startMysql(world, { release: "mysql-9" }).then(own),
    ]);
  });
  afterAll(() => servers.disposeAsync());
}
