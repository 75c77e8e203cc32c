import { freePorts, nodeWorld, silentLogger } from "@skein/base";
import type { Engine } from "@skein/sql";
import { expect } from "vitest";
import { openEngine } from "../open-engine.ts";
import { faultless, MemoryDatabase } from "./memory-database.ts";

/** Two nodes of one database in memory, linked by real sockets. */
export async function openEnginePair(cleanup: AsyncDisposableStack): Promise<readonly [Engine, Engine]> {
  const world = nodeWorld({ log: silentLogger });
  const ports = await freePorts(world, 2);
  const addressOf = (seqno: number) => ({ host: "127.0.0.1", port: ports[seqno] as number });
  const database = new MemoryDatabase(2, 1 << 20);
  await database.create(world);
  const halt = (error: unknown) => expect.unreachable(String(error));
  const members = [0, 1];
  const options = { ...database.open(faultless(world)), world, addressOf, cacheBytes: 1 << 16, halt };
  const open = async (seqno: number) => {
    const engine = cleanup.use(await openEngine({ ...options, seqno }));
    return { ...engine, extension: { tables: new Map(), statement: () => null } };
  };
  const engines = [await open(0), await open(1)] as const;
  const view = { number: 1, kind: "start", members, control: 0, joined: members, lost: [] } as const;
  await Promise.all(engines.map((engine) => engine.changeView(view, new AbortController().signal)));
  return engines;
}
