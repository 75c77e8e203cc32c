import { createServer as createSilentServer } from "node:net";
import { nodeWorld } from "@skein/base";
import { createServer } from "@skein/rpc";
import { expect, test } from "vitest";
import { masterWire } from "../wire/wire.ts";
import { connectMaster } from "./connection.ts";

const world = nodeWorld();

test("an unresponsive master is skipped if another one answers", async () => {
  const silent = createSilentServer(() => {});
  await new Promise<void>((resolve) => silent.listen(0, "127.0.0.1", resolve));
  const { port } = silent.address() as { readonly port: number };
  await using master = await createServer(world, {
    host: "127.0.0.1",
    port: 0,
    services: [{ service: masterWire, unary: { ListMember: async () => ({ result: true, msg: "", members: [] }) } }],
  });
  try {
    const endpoints = [`127.0.0.1:${port}`, `127.0.0.1:${master.port}`];
    using connection = await connectMaster(world, { endpoints, tls: null, timeoutMs: 600_000 });
    expect(await connection.call("ListMember", {}, new AbortController().signal)).toMatchObject({ result: true });
  } finally {
    silent.close();
  }
});
