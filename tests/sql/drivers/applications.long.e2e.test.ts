import { nodeWorld } from "@skein/base";
import { expect, test } from "vitest";
import { toolchain } from "../../clients/stock-client.ts";
import { goProgram, javaProgram, mysqlClient, passedChecks, pythonProgram } from "./programs.ts";
import { newCertificate, serve } from "./served.ts";

const world = nodeWorld();

test("go-sql-driver and GORM", async () => {
  expect(await passedChecks(await goProgram())).toEqual(["key", "delete", "values", "error", "migrated once", "associations", "duplicate"]);
});

test.each(["rewriteBatchedStatements=true", "useCursorFetch=true&defaultFetchSize=2&useInformationSchema=true"])(
  "Connector/J with %s",
  async (options) => {
    const checks = [
      "keys",
      "values",
      "savepoint",
      "tables",
      "columns",
      "indexes",
      "references",
      "referrers",
      "primary key",
      "routines",
      "keywords",
      "timeout",
    ];
    expect(await passedChecks(await javaProgram(), options)).toEqual(checks);
  },
);

test("Django", async () => {
  const checks = ["admin", "time zones", "query", "savepoint", "inspectdb", "unapply"];
  expect(await passedChecks(await pythonProgram("django_site", "django.txt"))).toEqual(checks);
});

test.each(["REQUIRED", "DISABLED"])("MySQL's client with --ssl-mode=%s", async (mode) => {
  const mysql = await mysqlClient();
  const { root, port } = await serve(await newCertificate());
  await root.execute("CREATE USER ann IDENTIFIED WITH caching_sha2_password BY 'secret'; GRANT ALL ON test.* TO ann");
  const flags = `--no-defaults -h127.0.0.1 -P${port} -uann -psecret --ssl-mode=${mode} --get-server-public-key --local-infile -N`;
  const input = `use test
    CREATE TABLE t (line TEXT); LOAD DATA LOCAL INFILE '${import.meta.dirname}/mysql-client.txt' INTO TABLE t; SELECT * FROM t;
    status
    SELECT missing`;
  const { stdout, stderr } = await world.processes.run(mysql, flags.split(" "), { input });
  expect(stdout + stderr).toMatch(/^mysql-client=.*TiDB.*Uptime.*ERROR 1054/s);
});

test.each(["auto", "disable"])("sysbench with --db-ps-mode=%s", async (mode) => {
  const sysbench = await toolchain(world, "sysbench", "sysbench");
  const { root, port } = await serve();
  const target = `--mysql-host=127.0.0.1 --mysql-port=${port} --mysql-user=root --mysql-db=test --db-ps-mode=${mode}`;
  for (const step of ["prepare", "--threads=4 --events=100 --time=0 run"]) {
    const { code, stdout, stderr } = await world.processes.run(sysbench, `oltp_read_write ${target} --table-size=500 ${step}`.split(" "));
    expect(code, stdout + stderr).toBe(0);
  }
  expect(await root.query("ADMIN CHECK TABLE sbtest1; SELECT COUNT(*) FROM sbtest1")).toEqual([["500"]]);
});
