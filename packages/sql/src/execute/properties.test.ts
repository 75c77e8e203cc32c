import { seededRandom } from "@skein/base";
import { seeds } from "@skein/sim";
import { expect, test } from "vitest";
import { openDatabase } from "../testing/open-database.ts";
import { comparable, RandomQueries } from "./testing/random-queries.ts";
import { randomTables } from "./testing/random-tables.ts";

test.each(seeds({ fixed: 1, fresh: 2 }))("an index never changes a result, seed %i", async (seed) => {
  const random = seededRandom(seed, "indexes");
  const tables = randomTables(random);
  await using database = await openDatabase();
  const [indexed, plain] = [await database.connect(), await database.connect()];
  await indexed.execute(tables.withKeys);
  await plain.execute(`CREATE DATABASE plain; USE plain; ${tables.withoutKeys}`);
  const queries = new RandomQueries(random);
  for (let count = 0; count < 80; count++) {
    const { sql, isOrdered } = queries.query();
    expect(comparable(await indexed.query(sql), isOrdered), sql).toEqual(comparable(await plain.query(sql), isOrdered));
  }
});

test.each(seeds({ fixed: 1, fresh: 1 }))("a condition is true, false or unknown for every row, seed %i", async (seed) => {
  const random = seededRandom(seed, "conditions");
  await using database = await openDatabase();
  const session = await database.connect();
  await session.execute(randomTables(random).withKeys);
  const queries = new RandomQueries(random);
  for (let count = 0; count < 40; count++) {
    const { sql, condition } = queries.splittable();
    const parts = [condition, `NOT (${condition})`, `(${condition}) IS NULL`].map((part) => `${sql} WHERE ${part}`);
    expect(comparable(await session.query(parts.join(" UNION ALL ")), false), parts[0]).toEqual(
      comparable(await session.query(sql), false),
    );
  }
});
