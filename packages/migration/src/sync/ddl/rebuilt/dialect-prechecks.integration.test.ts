/** What the target's family or version cannot have, and how the prechecks and the status name it. */

import { openConnection } from "@skein/mysql";
import { type DatabaseServer } from "@skein/servers";
import { describe, expect, onTestFinished, test } from "vitest";
import { checkTask } from "../../../check/check-task.ts";
import { loadCopyState } from "../../../copy/copy-store.ts";
import { createCopyUnit } from "../../../copy/copy-unit.ts";
import { endpointOf } from "../../../endpoint.ts";
import { asCodedError } from "../../../errors.ts";
import { withNextStep } from "../../../next-step.ts";
import { testSubtask } from "../../../testing/subtask.ts";
import { oneRow } from "../../testing/dialect-histories.ts";
import { mariadb10, mariadb11, mysql8, mysql9, useFourServers } from "../../testing/four-servers.ts";
import { catchUp, check, doubtsOf, prepare, warningsOf } from "../../testing/history.ts";
import { comparedWarnings, never, start, synced, world } from "../../testing/running-unit.ts";

useFourServers();

test("a database that keeps the target's collation is reported, and one that got the nearest is not", async () => {
  const config = await prepare(mysql8, mariadb10, { copied: oneRow, logged: "DO 0" });
  await mariadb10.sql("CREATE DATABASE é CHARSET latin1");
  await mysql8.sql("CREATE DATABASE IF NOT EXISTS é COLLATE utf8mb4_0900_as_cs");
  const warnings = await warningsOf(config);
  for (const server of [mysql8, mariadb10]) await server.sql("DROP DATABASE é");
  const alter = "ALTER DATABASE `é` CHARACTER SET utf8mb4 COLLATE utf8mb4_uca1400_nopad_as_cs";
  expect(warnings.toSorted((one, other) => one.code - other.code)).toMatchObject([
    { code: 26121, detail: expect.stringContaining(alter) },
    { code: 26144, detail: expect.stringContaining("utf8mb4_0900_as_cs gets") },
  ]);
});

test("tables that MySQL cannot have fail the precheck by name, unless the target has them", async () => {
  const logged = `CREATE SEQUENCE s; CREATE TABLE n (id INT PRIMARY KEY DEFAULT NEXTVAL(s));
    CREATE TABLE p (id INT PRIMARY KEY, a DATE, b DATE, PERIOD FOR span (a, b));
    CREATE TABLE q (id INT PRIMARY KEY, v CHAR(20) DEFAULT 'nextval(s)'); CREATE TABLE own LIKE n`;
  const config = await prepare(mariadb10, mysql9, { prepared: "CREATE TABLE own (id INT PRIMARY KEY)", copied: "DO 0", logged });
  const { report } = await checkTask(world, [{ ...config, mode: "all", name: "fresh" }]);
  const problems = report.results.flatMap(({ errors = [] }) => errors);
  expect(problems.filter(({ severity }) => severity === "fail").map(({ short_error }) => short_error)).toEqual([
    expect.stringMatching(/44020.*table `d`.`n`: .* the sequence in the default of column id/),
    expect.stringMatching(/44020.*table `d`.`p`: .* the period span/),
  ]);
});

test.each([
  ["MariaDB", "ENUM('a ', 'b') CHARSET binary", "a member of a binary enum that ends in a space"],
  ["MySQL", "DECIMAL(50, 38)", "a decimal with 38 decimals"],
])("%s cannot have a column %s, copied or replicated", async (family, type, reason) => {
  const [source, target] = family === "MySQL" ? [mariadb10, mysql9] : [mysql8, mariadb10];
  const config = await prepare(source, target, { copied: "DO 0", logged: `CREATE TABLE t (id INT PRIMARY KEY, v ${type})` });
  expect((await checkTask(world, [{ ...config, mode: "all", name: "fresh" }])).text).toContain(reason);
  await expect(catchUp(config)).rejects.toThrow(reason);
});

test("nor such a member of a binary table", () =>
  check(mysql8, mariadb10, { copied: "DO 0", logged: "CREATE TABLE t (v ENUM('a ', 'b')) CHARSET binary", stopsWith: 44020 }));

test("a charset, a collation or a type that the target lacks fails the precheck by name", async () => {
  const logged = "CREATE TABLE g (id INT PRIMARY KEY, s CHAR(2) CHARSET gb18030); CREATE TABLE v (id INT PRIMARY KEY, e VECTOR(2))";
  const failures = async (target: DatabaseServer, source = mysql9, tables = logged) => {
    const config = await prepare(source, target, { copied: "DO 0", logged: tables });
    const { report } = await checkTask(world, [{ ...config, mode: "all", name: "fresh" }]);
    return report.results
      .flatMap(({ errors = [] }) => errors)
      .flatMap(({ severity, short_error }) => (severity === "fail" ? short_error : []));
  };
  expect(await failures(mariadb11)).toEqual([expect.stringContaining("ALTER TABLE `d`.`g` CONVERT TO")]);
  expect(await failures(mysql8)).toEqual([expect.stringMatching(/44020.*table `d`.`v`: .* the type vector/)]);
  const collated = await failures(mariadb10, mariadb11, "CREATE TABLE c (id INT PRIMARY KEY, s TEXT COLLATE utf8mb4_general1400_as_ci)");
  expect(collated).toEqual([expect.stringMatching(/44020.*table `d`.`c`: .* the collation utf8mb4_general1400_as_ci/)]);
});

test.each([
  {
    advice: "DROP CHECK",
    pair: () => [mariadb10, mysql9] as const,
    copied: "CREATE TABLE t (id INT); INSERT t VALUES (1); ALTER TABLE t ADD j JSON NOT NULL",
    remedy: "ALTER TABLE d.t DROP CHECK t_chk_1",
  },
  {
    advice: "LONGBLOB",
    pair: () => [mariadb10, mysql9] as const,
    copied: "CREATE TABLE t (id INT); INSERT t VALUES (1); ALTER TABLE t ADD g POINT NOT NULL",
    remedy: "ALTER TABLE d.t MODIFY g LONGBLOB NOT NULL",
  },
  {
    advice: "plain column",
    pair: () => [mysql8, mariadb10] as const,
    copied: "CREATE TABLE t (id INT PRIMARY KEY, c CHAR(5), n INT AS (LENGTH(c)), KEY (n)); INSERT t (id, c) VALUES (1, 'a')",
    remedy: "CREATE TABLE d.t (id INT PRIMARY KEY, c CHAR(5), n INT)",
  },
])("a copy that stops with the advice $advice resumes once that is followed", async ({ advice, pair, copied, remedy }) => {
  const [source, target] = pair();
  const error = await prepare(source, target, { copied, logged: "DO 0" }).catch((thrown: unknown) => withNextStep(asCodedError(thrown)));
  expect(error).toMatchObject({ detail: expect.stringContaining("`d`.`t`"), workaround: expect.stringContaining(advice) });
  await target.sql(remedy);
  await using copy = createCopyUnit(world, testSubtask(source, target, { mode: "full" }), { worker: "w1" });
  await copy.run(never);
  expect(await target.sql("SELECT id FROM d.t")).toEqual([{ id: "1" }]);
});

test("MariaDB's sequences, comments on databases, JSON and newest collations are reported for MySQL", async () => {
  const copied = `ALTER DATABASE d COMMENT 'shop'; CREATE SEQUENCE early;
    CREATE TABLE t (j JSON, s VARCHAR(9)) COLLATE utf8mb4_uca1400_ai_ci`;
  const config = await prepare(mariadb11, mysql9, { copied, logged: "CREATE SEQUENCE late" });
  expect((await doubtsOf(config)).map(({ code, detail }) => `${code} ${/`d`.`(\w+)`/.exec(detail)?.[1]}`)).toEqual([
    "26143 early",
    "26143 late",
    "26135 t",
  ]);
  const report = JSON.stringify((await checkTask(world, [{ ...config, mode: "all", name: "fresh" }])).report);
  expect(report).toContain("sequence `d`.`early` is not migrated");
  expect(report).toContain("`d` differently: the comment of the schema is left out");
  expect(report).toContain("utf8mb4_uca1400_ai_ci gets utf8mb4_0900_ai_ci");
});

test("a database whose new tables would no longer be encrypted is named by the precheck", async () => {
  const config = await prepare(mysql9, mariadb11, { copied: "ALTER DATABASE d ENCRYPTION 'Y'", logged: "DO 0" });
  const { text } = await checkTask(world, [{ ...config, mode: "all", name: "fresh" }]);
  expect(text).toContain("`d` differently: ENCRYPTION='Y' of the schema is left out");
});

test("a database that would no longer be read-only is named by the precheck, also within MySQL", async () => {
  const config = await prepare(mysql9, mysql8, { copied: "ALTER DATABASE d READ ONLY = 1", logged: "DO 0" });
  const { text } = await checkTask(world, [{ ...config, mode: "all", name: "fresh" }]);
  await mysql9.sql("ALTER DATABASE d READ ONLY = 0");
  expect(text).toContain("`d` differently: READ ONLY of the schema is left out");
});

test.each([
  ["CREATE TABLE n (v INT) PAGE_COMPRESSED = 1", 26146, "`d`.`n` differently: table option PAGE_COMPRESSED is left out"],
  ["ALTER TABLE t ENGINE = Aria", 26146, "`d`.`t` differently: storage engine Aria becomes InnoDB"],
  ["CREATE TABLE n (y YEAR(2))", 26146, "`d`.`n` differently: type year(2) becomes year"],
  ["ALTER TABLE t ADD y YEAR(2)", 26146, "`d`.`t` differently: type year(2) becomes year"],
  ["ALTER DATABASE d COMMENT 'shop'", 26146, "`d` differently: the comment of the schema is left out"],
  ["ALTER TABLE t ADD s VARCHAR(9) COLLATE utf8mb4_uca1400_as_cs", 26144, "utf8mb4_uca1400_as_cs gets utf8mb4_0900_as_cs"],
  ["ALTER TABLE t ADD s VARCHAR(9) COLLATE utf8mb4_uca1400_swedish_nopad_ai_ci", 26144, "gets utf8mb4_sv_0900_ai_ci"],
  ["ALTER TABLE t ADD s VARCHAR(9) COLLATE utf8mb4_sv_0900_ai_ci", 26144, "gets another utf8mb4_sv_0900_ai_ci"],
  ["ALTER DATABASE d COLLATE utf8mb4_uca1400_as_ci", 26144, "utf8mb4_uca1400_as_ci gets utf8mb4_0900_as_ci"],
])("what MySQL lacks for %s is in the status, since no precheck saw it", async (logged, code, detail) => {
  const warnings = await warningsOf(await prepare(mariadb11, mysql9, { copied: "CREATE TABLE t (id INT)", logged }));
  expect(warnings).toMatchObject([{ code, detail: expect.stringContaining(detail) }]);
});

test("MySQL's engine attribute of an index is left out in MariaDB, with a warning", async () => {
  const logged = "CREATE TABLE t (v INT, KEY (v) SECONDARY_ENGINE_ATTRIBUTE '{}')";
  expect(await warningsOf(await prepare(mysql8, mariadb11, { copied: "DO 0", logged }))).toMatchObject([
    { code: 26146, detail: expect.stringContaining("index option SECONDARY_ENGINE_ATTRIBUTE='{}' is left out") },
  ]);
});

test("a new table with the collation of its schema does not repeat the precheck's warning", async () => {
  expect(await warningsOf(await prepare(mariadb11, mysql9, { copied: "DO 0", logged: "CREATE TABLE t (s TEXT)" }))).toEqual([]);
});

test("a cascade from a CHAR without padding into a VARCHAR is named by the precheck", async () => {
  const copied = `ALTER DATABASE d COLLATE utf8mb4_0900_ai_ci; CREATE TABLE p (k CHAR(4) PRIMARY KEY);
    CREATE TABLE c (k VARCHAR(9), FOREIGN KEY (k) REFERENCES p (k) ON DELETE SET NULL)`;
  const config = await prepare(mysql8, mariadb10, { copied, logged: "DO 0" });
  expect((await checkTask(world, [{ ...config, mode: "all", name: "fresh" }])).text).toMatch(/26130.*`d`.`c`.`k`/);
});

/** The details of the status's warnings, if `statement` runs once the copy has begun. */
async function afterCopyWith(source: DatabaseServer, target: DatabaseServer, mode: "all" | "full", statement: string) {
  await prepare(source, target, { copied: "DO 0", logged: "CREATE TABLE a SELECT 1 id; CREATE TABLE z (id INT PRIMARY KEY)" });
  await target.sql("DROP DATABASE dm_meta");
  const usual = testSubtask(source, target, { mode });
  const config = { ...usual, dumper: { ...usual.dumper, threads: 1 } };
  // The first wait comes before the copy has begun.
  const statements = ["DO 0", statement];
  const pace = async () => {
    for (const sql of statements.splice(0, 1)) await source.sql(sql);
  };
  await using copy = createCopyUnit(world, config, { worker: "w1", pace });
  await copy.run(never);
  const replicated = async () => {
    await using reader = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
    const running = start(config, "w1", world, await loadCopyState(reader, config, source.family));
    onTestFinished(running.kill);
    await synced(running, config);
    return await comparedWarnings(running);
  };
  const status = copy.status();
  const warnings = mode === "full" && status.kind === "Load" ? status.load.warnings : await replicated();
  return warnings?.map(({ detail }) => detail).join("\n");
}

describe.each(["all", "full"] as const)("the status in mode %s names what a statement during the copy brings", (mode) => {
  test("and MySQL lacks in a table", async () => {
    const statement = "ALTER TABLE d.z ADD y YEAR(2); CREATE TABLE d.n (s VARCHAR(9) COLLATE utf8mb4_uca1400_as_cs)";
    const details = await afterCopyWith(mariadb10, mysql9, mode, statement);
    expect(details).toContain("`d`.`z` differently: type year(2) becomes year");
    if (mode === "all") expect(details).toContain("utf8mb4_uca1400_as_cs gets utf8mb4_0900_as_cs");
  });

  test("and MySQL lacks in a database", async () => {
    const details = await afterCopyWith(mariadb10, mysql9, mode, "ALTER DATABASE d COMMENT 'shop'; CREATE SEQUENCE d.s");
    expect(details).toContain("sequence `d`.`s` is not migrated");
    expect(details).toContain("`d` differently: the comment of the schema is left out");
  });

  test("and the copy leaves out, unless replication brings it", async () => {
    onTestFinished(async () => {
      for (const server of [mysql8, mysql9])
        await server.sql("CREATE DATABASE IF NOT EXISTS n; ALTER DATABASE n READ ONLY = 0; DROP DATABASE n");
    });
    const details = await afterCopyWith(
      mysql8,
      mysql9,
      mode,
      "CREATE DATABASE n; CREATE TABLE n.t (id INT); ALTER DATABASE n READ ONLY = 1",
    );
    if (mode === "full") expect(details).toContain("`n` differently: READ ONLY of the schema is left out");
    else expect(JSON.stringify(await mysql9.sql("SHOW CREATE DATABASE n"))).toContain("READ ONLY = 1");
  });
});

test("the collation of a database whose creation a filter ignores is named with its first table", async () => {
  const logged = "CREATE DATABASE n COLLATE utf8mb4_uca1400_as_cs; CREATE TABLE n.t (s VARCHAR(9))";
  const config = await prepare(mariadb10, mysql9, { copied: "DO 0", logged });
  const filters = [{ schemaPattern: "n", tablePattern: "", events: ["create database"], sqlPatterns: [], action: "Ignore" as const }];
  await mysql9.sql("CREATE DATABASE n COLLATE utf8mb4_0900_as_cs");
  const warnings = await doubtsOf({ ...config, filters });
  for (const server of [mariadb10, mysql9]) await server.sql("DROP DATABASE n");
  expect(warnings).toContainEqual(expect.objectContaining({ code: 26144, detail: expect.stringContaining("utf8mb4_uca1400_as_cs gets") }));
});
