import { freePorts, nodeWorld, silentLogger } from "@skein/base";
import { describeEngineContract } from "@skein/sql/testing";
import { afterAll, beforeAll, expect } from "vitest";
import { openEngine } from "./open-engine.ts";
import type { SharedEngine } from "./options.ts";
import { faultless, MemoryDatabase } from "./testing/memory-database.ts";

let engines: SharedEngine[];

beforeAll(async () => {
  const world = nodeWorld({ log: silentLogger });
  const ports = await freePorts(world, 2);
  const addressOf = (seqno: number) => ({ host: "127.0.0.1", port: ports[seqno] as number });
  const database = new MemoryDatabase(2, 1 << 20);
  await database.create(world);
  const halt = (error: unknown) => expect.unreachable(String(error));
  const members = [0, 1];
  const options = { ...database.open(faultless(world)), world, addressOf, cacheBytes: 1 << 16, halt };
  engines = await Promise.all(members.map((seqno) => openEngine({ ...options, seqno })));
  const view = { number: 1, kind: "start", members, control: 0, joined: members, lost: [] } as const;
  await Promise.all(engines.map((engine) => engine.changeView(view, new AbortController().signal)));
});

afterAll(async () => {
  for (const engine of engines) await engine[Symbol.asyncDispose]();
});

const engineOf = (seqno: number) => ({ ...(engines[seqno] as SharedEngine), extension: { tables: new Map(), statement: () => null } });
describeEngineContract(() => [engineOf(0), engineOf(1)]);
