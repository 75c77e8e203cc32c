import { freePorts, nodeWorld, silentLogger } from "@skein/base";
import { describeEngineContract } from "@skein/sql/testing";
import { afterAll, beforeAll } from "vitest";
import { TestDatabase } from "./testing/test-database.ts";

let database: TestDatabase;

beforeAll(async () => {
  const world = nodeWorld({ log: silentLogger });
  const ports = await freePorts(world, 2);
  const addressOf = (seqno: number) => ({ host: "127.0.0.1", port: ports[seqno] as number });
  database = new TestDatabase({ worldOf: () => world, addressOf, cacheBytes: 1 << 16, logFileBytes: 1 << 20, delayMsMax: 0 });
  await database.create();
  await database.add(0, 1);
});

afterAll(async () => {
  for (const engine of database.engines.values()) await engine[Symbol.asyncDispose]();
});

const engineOf = (seqno: number) => ({ ...database.engine(seqno), extension: { tables: new Map(), statement: () => null } });
describeEngineContract(() => [engineOf(0), engineOf(1)]);
