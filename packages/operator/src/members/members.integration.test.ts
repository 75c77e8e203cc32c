/** Responses that healthy servers do not give on demand. The tests on real hosts cover the ordinary ones. */

import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { setImmediate } from "node:timers/promises";
import { nodeWorld } from "@skein/base";
import { expect, onTestFinished, test } from "vitest";
import { instancesOf } from "../topology/instances.ts";
import { parseTopology } from "../topology/parse.ts";
import { dmApi } from "./dm-api.ts";
import { createMemberHttp } from "./member-http.ts";
import { whyNotReady } from "./readiness.ts";
import { createStatusReader, findStrayWorkers } from "./status.ts";

const http = createMemberHttp(nodeWorld(), { timeoutMs: 3_600_000 });

async function serve(listener: RequestListener): Promise<number> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  return (server.address() as AddressInfo).port;
}
const replying = (body: unknown) => serve((_, response) => response.end(JSON.stringify(body)));
const frozen = () => serve((_, response) => response.write("{"));
const broken = () => serve((request) => request.socket.destroy());
const at = (...ports: number[]) => ports.map((port) => `127.0.0.1:${port}`);

test("a read does not wait for a frozen member, or believe one that has no leader", async () => {
  const healthy = await replying({ result: true, members: [{ leader: { name: "m3" } }] });
  expect(await dmApi(http, at(await frozen(), await replying({ result: false }), healthy)).leader()).toBe("m3");
});

test("a live member is not taken for dead when this process stalls while connecting", async () => {
  const port = await replying("");
  await setImmediate(); // the next phase of the event loop runs timers
  const connecting = nodeWorld().network.connect({ host: "127.0.0.1", port, timeoutMs: 50 });
  process.nextTick(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200));
  expect((await connecting).end().destroyed).toBe(false);
});

test("a response that never ends times out", async () => {
  const impatient = createMemberHttp(nodeWorld(), { timeoutMs: 50 });
  await expect(dmApi(impatient, at(await frozen())).leader()).rejects.toThrow(/80220.*timed out/);
});

test("a removal skips dead masters, can be repeated, and reports a refusal", async () => {
  const remove = async (msg: string) => dmApi(http, at(await broken(), await replying({ result: false, msg }))).removeMember("worker", "w");
  await remove("dm-worker with name w does not exist");
  await expect(remove("w is still online")).rejects.toThrow(/80221.*still online/);
});

test("an open port is not readiness, and a dead worker is offline before its lease ends", async () => {
  const master = await replying({ result: true, members: [{ worker: { workers: [{ name: "dead", stage: "bound" }] } }] });
  const layout = `master_servers: [{host: 127.0.0.1, port: ${master}}]
worker_servers: [{host: 127.0.0.1, name: dead, port: ${await broken()}}, {host: 127.0.0.1, name: new, port: ${await replying("")}}]`;
  const all = instancesOf(parseTopology("dm", layout, "layout"));
  expect(await Promise.all(all.map(createStatusReader(http, all)))).toEqual(["Unhealthy", "Offline", "N/A"]);
  expect(await Promise.all(all.map((each) => whyNotReady(http, each, all)))).toEqual([
    expect.stringContaining("no leader"),
    expect.stringContaining("no response"),
    "it has not joined the masters",
  ]);
});

test("a store's status ignores the tombstone of an earlier store at its address", async () => {
  const stores = ["Tombstone", "Up"].map((state_name, id) => ({ store: { id, state_name, address: "127.0.0.1:20160" } }));
  const layout = `pd_servers: [{host: 127.0.0.1, name: pd, client_port: ${await replying({ name: "pd", stores })}}]
tikv_servers: [{host: 127.0.0.1, status_port: ${await broken()}}]`;
  const all = instancesOf(parseTopology("cluster", layout, "layout"));
  expect(await Promise.all(all.map(createStatusReader(http, all)))).toEqual(["Up|L", "Disconnected"]);
});

test("a store is found under the address that it advertises", async () => {
  const stores = [{ store: { id: 1, state_name: "Up", address: "outside.invalid:30160" } }];
  const layout = `pd_servers: [{host: 127.0.0.1, name: pd, client_port: ${await replying({ name: "pd", stores })}}]
tikv_servers: [{host: 127.0.0.1, status_port: ${await replying("")}, advertise_addr: "outside.invalid:30160"}]`;
  const all = instancesOf(parseTopology("cluster", layout, "layout"));
  expect(await Promise.all(all.map(createStatusReader(http, all)))).toEqual(["Up|L", "Up"]);
  expect(await Promise.all(all.map((each) => whyNotReady(http, each, all)))).toEqual([null, null]);
});

test("a live worker that the topology lacks is noticed", async () => {
  const workers = Object.entries({ own: "free", returned: "bound", gone: "offline" }).map(([name, stage]) => ({ name, stage }));
  const layout = `master_servers: [{host: 127.0.0.1, port: ${await replying({ result: true, members: [{ worker: { workers } }] })}}]
worker_servers: [{host: 127.0.0.1, name: own}]`;
  expect(await findStrayWorkers(http, instancesOf(parseTopology("dm", layout, "layout")))).toMatchObject([{ name: "returned" }]);
});
