/** Sequences whose progress MariaDB does not log. */
import type { DatabaseServer } from "@skein/servers";
import { expect, test, vi } from "vitest";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { comparingRows, prepare } from "../testing/history.ts";
import { mariadb, other, useLeanServers } from "../testing/lean-servers.ts";
import { comparedWarnings, start, synced } from "../testing/running-unit.ts";

useLeanServers("mariadb", "other");

const stateIn = (server: DatabaseServer) => server.sql("SELECT * FROM d.s");
const table = "CREATE TABLE t (id INT DEFAULT NEXTVAL(s), v INT, KEY (id))";
const parent = `${table}; CREATE TABLE c (t INT, FOREIGN KEY (t) REFERENCES t (id))`;
const inserts = "INSERT d.t (v) VALUES (1), (2), (3), (4), (5)";

async function follow(config: SubtaskConfig) {
  const running = start(config);
  await synced(running, config);
  return { running, warnings: await comparedWarnings(running), [Symbol.asyncDispose]: () => running.kill() };
}

test.each([
  ["the parent of a foreign key", "", parent, inserts],
  ["a table with a trigger", "", `${table}; CREATE TRIGGER b BEFORE INSERT ON t FOR EACH ROW SET NEW.v = 0`, inserts],
  ["a function's insert", "", `${table}; CREATE FUNCTION f() RETURNS INT DETERMINISTIC BEGIN ${inserts}; RETURN 0; END`, "DO f()"],
  ["one that counts down", "INCREMENT -3 CACHE 2", parent, inserts],
  ["one whose cache reaches its end", "MAXVALUE 999", parent, inserts],
  ["one whose cache reaches its lower end", "INCREMENT -7 MINVALUE -99", parent, inserts],
  ["one that is about to cycle", "MAXVALUE 9 CYCLE", parent, inserts],
  ["one that goes by the server's step", "INCREMENT 0", parent, `SET auto_increment_increment = 10; ${inserts}`],
  ["one that cycles", "MAXVALUE 3 NOCACHE CYCLE", parent, inserts],
])("the target's sequence follows, without a warning: %s", async (_, options, tables, logged) => {
  const config = await prepare(mariadb, other, { copied: `CREATE SEQUENCE s ${options}; ${tables}`, logged });
  const before = await stateIn(other);
  await using task = await follow(comparingRows(config));
  expect(task.warnings.filter(({ code }) => code === 36174)).toEqual([]);
  expect(await stateIn(other)).toEqual(await stateIn(mariadb));
  expect(await stateIn(other)).not.toEqual(before);
});

test("a new sequence follows by itself, and at the latest before the status says synced", async () => {
  const config = await prepare(mariadb, other, { copied: "DO 0", logged: "DO 0" });
  await using task = await follow(config);
  const { running } = task;
  await mariadb.sql(`USE d; CREATE SEQUENCE s NOCACHE; ${parent}; ${inserts}`);
  await vi.waitFor(async () => expect(await stateIn(other)).toEqual(await stateIn(mariadb)), 30_000);
  await mariadb.sql(inserts);
  await vi.waitFor(async () => {
    expect(running.unit.status()).toMatchObject({ sync: { synced: true } });
    expect(await other.sql("SELECT v FROM d.t")).toHaveLength(10);
  }, 30_000);
  await running.unit.confirmSynced();
  expect(await stateIn(other)).toMatchObject([{ next_not_cached_value: "11" }]);
});

test.each([
  ["all dml", "1"],
  ["insert", "1"],
  ["update", "1001"],
  ["delete", "1001"],
])("under a filter for %s, the next number is %s", async (event, next) => {
  const config = await prepare(mariadb, other, { copied: `CREATE SEQUENCE s; ${parent}`, logged: inserts });
  const filters = [{ schemaPattern: "d", tablePattern: "", events: [event], sqlPatterns: [], action: "Ignore" as const }];
  await using task = await follow({ ...config, filters });
  await vi.waitFor(() => expect(task.running.unit.status()).toMatchObject({ sync: { synced: true } }), 30_000);
  await task.running.unit.confirmSynced();
  expect(await stateIn(other)).toMatchObject([{ next_not_cached_value: next }]);
});
