/** Writes keys until its input ends, then reads them all back. A process of its own, so that it can run in the hosts' network. */
import { strict as assert } from "node:assert";
import { findClientCertificate, nodeWorld } from "@skein/base";
import { createKvClient } from "@skein/kvclient";

const world = nodeWorld();
const endpoints = process.argv.slice(2);
const tls = await findClientCertificate(world, process.env, endpoints);
await using client = createKvClient(world, { endpoints, ...(tls && { tls }) });
const keyOf = (count: number) => Buffer.from(`key-${count}`);
let written = 0;
let slowestMs = 0;
for (process.stdin.resume(); !process.stdin.readableEnded; await world.clock.sleep(20)) {
  const startMs = world.clock.monotonicMs();
  await client.raw().put(keyOf(written), keyOf(written));
  if (written++ === 0) process.stdout.write("writing\n");
  else slowestMs = Math.max(slowestMs, Math.round(world.clock.monotonicMs() - startMs));
}
for (let count = 0; count < written; count++) assert.deepEqual(Buffer.from((await client.raw().get(keyOf(count))) ?? []), keyOf(count));
process.stderr.write(`verified ${written} writes; the slowest took ${slowestMs} ms\n`);
