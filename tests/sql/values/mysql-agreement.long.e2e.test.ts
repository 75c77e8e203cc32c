import { nodeWorld, seededRandom } from "@skein/base";
import { type Collation, collations } from "@skein/expression";
import { startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { assignmentStatements, assignmentTable } from "./assignments.ts";
import { edgeCases, knownDifferences } from "./edge-cases.ts";
import { aggregateTemplates, expressionTemplates, fillTemplate, sampleRowCount, sampleTable } from "./random-expressions.ts";
import { openServerPair, type ServerPair } from "./server-pair.ts";

const cleanup = new AsyncDisposableStack();
let pair: ServerPair;

beforeAll(async () => {
  const mysql = cleanup.use(await startMysql(nodeWorld(), { release: "mysql-8" }));
  pair = cleanup.use(await openServerPair(mysql));
  await pair.run(`${sampleTable}; ${assignmentTable}`);
});
afterAll(() => cleanup.disposeAsync());

/** Fixed, because new seeds sometimes hit one of the documented differences. */
const fixedSeeds = Array.from({ length: 20 }, (_, at) => at + 1);

test.each(fixedSeeds)("random expressions and aggregates give MySQL's results, seed %i", async (seed) => {
  const random = seededRandom(seed);
  const select = (template: string, depth: number) => `SELECT ${fillTemplate(template, depth, random)} AS v FROM samples`;
  const statements = [
    ...expressionTemplates.flatMap((template) =>
      [0, 1].map((depth) => `${select(template, depth)} WHERE id = ${random.between(1, sampleRowCount)}`),
    ),
    ...aggregateTemplates.map((template) => select(template, 0)),
  ];
  expect(await pair.differences(statements)).toEqual([]);
});

const onSecondRow = (expression: string) => `SELECT ${expression} AS v FROM samples WHERE id = 2`;

test("the documented differences are still differences", async () => {
  const found = await pair.differences(knownDifferences.map(([expression]) => onSecondRow(expression)));
  expect(found.map(({ skein }) => skein)).toEqual(knownDifferences.map(([, result]) => result));
});

test("edge cases give MySQL's results and error numbers", async () => {
  expect(await pair.differences(edgeCases.map(onSecondRow))).toEqual([]);
});

test.each(["DEFAULT", "''"])("columns store or refuse values as MySQL does, with sql_mode = %s", async (mode) => {
  await pair.run(`SET sql_mode = ${mode}; BEGIN`);
  const differences = await pair.differences(assignmentStatements());
  await pair.run("ROLLBACK; SET sql_mode = DEFAULT");
  expect(differences).toEqual([]);
});

const isMariadbs = ({ name }: Collation) => name.includes("uca1400");

test("MySQL's collations sort and group random text as they do there", async () => {
  expect(
    await differentOrders(
      pair,
      collations.filter((each) => !isMariadbs(each)),
    ),
  ).toEqual([]);
});

test("MariaDB's collations do too, except for the sequences that it weighs as one letter", async () => {
  await using mariadb = await startMariadb(nodeWorld(), { release: "mariadb-11" });
  await using servers = await openServerPair(mariadb);
  expect(await differentOrders(servers, collations.filter(isMariadbs), /l·|и\u0306|[เ-ไ]/giu)).toEqual([]);
});

async function differentOrders(servers: ServerPair, compared: readonly Collation[], leftOut?: RegExp): Promise<string[]> {
  const random = seededRandom(1);
  const common = ["a", "A", "s", "l", " ", "\t", "ä", "Å", "ß", "€", "·", "и", "й", "\u0306", "เ", "ก", "한", "😀", "😁"];
  const character = () =>
    random.chance(0.7) ? random.pick(common) : String.fromCodePoint(random.below(random.pick([0x250, 0xd800, 0x110000])));
  const text = () => Array.from({ length: random.between(1, 3) }, character).join("");
  const word = () => Buffer.from(leftOut === undefined ? text() : text().replace(leftOut, "x")).toString("hex");
  const rows = Array.from({ length: 10_000 }, (_, id) => `(${id}, x'${word()}')`);
  await servers.run(`CREATE TABLE words (id INT PRIMARY KEY, word VARCHAR(20)); INSERT INTO words VALUES ${rows.join()}`);
  const statements = compared.flatMap(({ name, charset }) =>
    // Ties that follow the id in both directions are really ties.
    ["ASC", "DESC"].map((direction) => `SELECT id FROM words ORDER BY CONVERT(word USING ${charset}) COLLATE \`${name}\`, id ${direction}`),
  );
  return (await servers.differences(statements)).map(({ sql }) => sql);
}
