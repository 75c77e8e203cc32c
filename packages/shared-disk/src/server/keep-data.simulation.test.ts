/** The tools lose no data with the example files and their default settings. */
import { expect, test } from "vitest";
import { runDmasmcmd } from "../asmcmd/dmasmcmd.ts";
import type { Program } from "../config/tool.ts";
import { runDminit } from "../database/dminit.ts";
import { runDisql } from "../disql/disql.ts";
import { formatScript, innerHost } from "../local/example-files.ts";
import { bringUp, simulatedDatabase } from "./testing/simulated-database.ts";

test("the example files cannot erase a stopped database; only AUTO_OVERWRITE = 2 does", async () => {
  await using database = await simulatedDatabase();
  const { cluster } = database;
  const dminit = async (lines: string) => {
    await cluster.write(0, "/home/data/again.ini", `${lines}\n${await cluster.read(0, "/home/data/dminit.ini")}`);
    return cluster.run(runDminit, { argv: ["control=/home/data/again.ini"] });
  };
  await cluster.monitor("ep stop GRP_DSC");
  await cluster.pass(1);
  for (const lines of ["", "AUTO_OVERWRITE = 1"]) expect(await dminit(lines)).toContain("exists and may hold data");
  expect(await dminit("AUTO_OVERWRITE = 2\nDATA_MIRROR = 2")).toContain("DATA_MIRROR asks for more copies than the 1 that DMDATA keeps");
  cluster.kill(...cluster.running());
  const input = formatScript(cluster.layout).split("\n");
  expect(await cluster.run(runDmasmcmd, { argv: ["RET_FLAG=1"], input })).toContain("holds data of the disk group DMLOG");
  await bringUp(cluster, [0, 1]);
  await database.expectServing(0, 1);

  await cluster.monitor("ep stop GRP_DSC");
  await cluster.pass(1);
  const erased = await dminit("AUTO_OVERWRITE = 2");
  expect(erased).toMatch(/shown only now: SYSDBA\/\w{20}\n.*success/s);
  expect(erased).not.toContain(database.password.reveal());
  expect(await dminit("AUTO_OVERWRITE = 1\nSYSDBA_PWD = chosen")).toMatch(/^(?!.*SYSDBA).*success/s);
  cluster.kill(...cluster.running());
  expect(await cluster.asmcmd("create asmdisk '/dev/raw/raw3' 'LOG0' force")).toContain("initialize asmdisk");
});

test("disql commits only when it is told to, and reports the changes that it rolls back", async () => {
  await using database = await simulatedDatabase();
  const { cluster, query, password } = database;
  const login = `SYSDBA@${innerHost(0)}`;
  await query(0, "create table test.t (id int primary key)");
  const run = async (input: readonly string[], { options = [] as string[], isTerminal = false } = {}) => {
    await query(0, "delete from test.t");
    let code = -1;
    const program: Program = async (tool) => (code = await runDisql({ ...tool, terminal: { ...tool.terminal, isTerminal } }));
    const output = await cluster.run(program, { argv: ["-S", login, ...options], input, env: { DM_PASSWORD: password.reveal() } });
    return [code, output.match(/(?<=\[)-\d+/g)?.join() ?? "", (await query(0, "select id from test.t")).join()];
  };
  const insert = "insert into t values (1);";
  const cases: [input: string[], code: number, errors: string, rows: string][] = [
    [[insert, "commit;", "delete from t;", "rollback;"], 0, "", "1"],
    [["select * from t;", "delete from t;", "checkpoint(100);"], 0, "", ""],
    [[insert], 1, "-12057", ""],
    [[insert, "exit"], 1, "-12057", ""],
    [[insert, insert], 1, "-1062,-12057", ""],
    [[insert, `conn ${login}`, "insert into t values (2);", "commit;"], 1, "-12057", "2"],
    [["prepare s from 'insert into t values (1)';", "execute s;"], 1, "-12057", ""],
    [[insert, "create table t (id int);"], 0, "-1050", "1"],
    [["set autocommit on", insert], 0, "", "1"],
  ];
  for (const [input, ...outcome] of cases) expect(await run(input), input.join(" ")).toEqual(outcome);
  expect(await run([], { options: ["-E", insert] })).toEqual([1, "-12057", ""]);
  expect(await run([], { options: ["-E", `${insert} commit`] })).toEqual([0, "", "1"]);
  expect(await run([insert, "exit", "commit;", "exit"], { isTerminal: true })).toEqual([0, "-12056", "1"]);
});
