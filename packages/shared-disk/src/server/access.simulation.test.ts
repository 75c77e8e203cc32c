/** Who gets in at the ports of dmcss, dmasmsvr and dmserver. */
import { Secret, type World } from "@skein/base";
import { openConnection } from "@skein/mysql";
import { expect, onTestFinished, test, vi } from "vitest";
import type { Control } from "../asm/control.ts";
import { fileCalls } from "../asm/file-calls.ts";
import { groupCalls } from "../asm/group-calls.ts";
import { type AsmRecord, type ClientCalls, type ControlCalls, type NodeCalls, readingCalls } from "../asm/protocol.ts";
import { runDmasmtool } from "../asmtool/dmasmtool.ts";
import type { Address } from "../config/address.ts";
import { cssCallers } from "../css/protocol.ts";
import { places } from "../dcr/core/layout.ts";
import { Registry } from "../dcr/registry.ts";
import { encodeFrame } from "../link/frames.ts";
import { type Credential, greet } from "../link/handshake.ts";
import { Link } from "../link/link.ts";
import { Mesh } from "../link/mesh.ts";
import { example, innerHost, monitorIni } from "../local/example-files.ts";
import { runDmcssm } from "../monitor/dmcssm.ts";
import { namesOf, runningCluster, type SimulatedCluster } from "../monitor/testing/simulated-cluster.ts";
import { testTool } from "../testing/test-tool.ts";
import { bringUp, simulatedDatabase } from "./testing/simulated-database.ts";

const strangerHost = 7;
const { oguid, dcrIni } = example;

const otherAsmCalls: Record<Exclude<keyof ClientCalls | keyof NodeCalls, keyof ControlCalls>, null> = {
  ping: null,
  close: null,
  openPaths: null,
  diskKeys: null,
};
const asmCalls = [...readingCalls, ...Object.keys({ ...fileCalls({} as Control), ...groupCalls({} as Control), ...otherAsmCalls })];

/** A stranger may know the OGUID and claim anything. Null skips the handshake. */
const attempts: readonly (Credential | null)[] = [
  null,
  ...[undefined, "guest", "member", "operator"].flatMap((role) =>
    [null, () => "", () => String(oguid)].map((keyOf) => ({ claim: { role, oguid, seqno: 1, view: 1000 }, keyOf })),
  ),
];

/** Whether the listener has carried out the request. It is sent even after a refusal, as far as the connection lasts. */
async function isServed(world: World, address: Address, credential: Credential | null, request: string | Uint8Array): Promise<boolean> {
  const stream = await world.network.connect(address);
  if (credential !== null) await greet(world, stream, credential, 1000).catch(() => {});
  if (stream.destroyed) return false;
  const { promise, resolve } = Promise.withResolvers<string>();
  const timer = world.clock.timer(6000, () => resolve(""));
  stream.on("data", (answer: Buffer) => resolve(answer.toString())).on("close", () => resolve(""));
  stream.write(request);
  const answer = await promise;
  timer.cancel();
  stream.destroy();
  return answer.includes('"id":1') && !answer.includes('"failure":{');
}

const openRegistry = (cluster: SimulatedCluster) => Registry.open(testTool(cluster.clientWorld(0)), ["/dev/raw/raw1"]);

test("of every request at every listener, a stranger gets only the status of the cluster", async () => {
  const define = vi.spyOn(Mesh.prototype, "define");
  onTestFinished(() => define.mockRestore());
  await using database = await simulatedDatabase();
  const { cluster, complete } = database;
  const meshCalls = new Set(define.mock.calls.map(([name]) => name));
  const world = cluster.clientWorld(strangerHost);
  const listeners = [...cluster.listeners.values()].filter(({ name }) => name.endsWith("0"));
  expect(listeners.map(({ name }) => name)).toEqual(["CSS0", "ASM0", "ASM0", "DSC0", "DSC0"]);

  const inner = listeners.filter(({ port }) => port !== example.port);
  const served = new Set<string>();
  const request = { name: "x", after: 0, heard: -1, path: "+DMDATA/x", group: "DMDATA", kind: "stop", type: "DB", isOn: false };
  for (const listener of inner)
    for (const credential of attempts) {
      const ask = async (name: string) => {
        if (await isServed(world, listener, credential, `${JSON.stringify({ id: 1, name, request, oguid })}\n`))
          served.add(`${listener.name} ${name}`);
      };
      await complete(Promise.all([...Object.keys(cssCallers), ...asmCalls].map(ask)));
    }
  expect([...served].sort()).toEqual(["diskProblems", "monitors", "notes", "register", "status"].map((name) => `CSS0 ${name}`));

  // A frame would be answered on another connection, so the test looks whether a link has taken this one.
  const frame = encodeFrame([0, 0, [...meshCalls].map((name) => [name, 1, 1000, 0, null])]);
  const accept = vi.spyOn(Link.prototype, "accept");
  onTestFinished(() => accept.mockRestore());
  for (const listener of inner) await complete(Promise.all(attempts.map((credential) => isServed(world, listener, credential, frame))));
  expect(accept).not.toHaveBeenCalled();

  const accounts = await database.query(0, "select user from mysql.user");
  expect(accounts.toSorted()).toEqual(["SYSAUDITOR", "SYSDBA"]);
  for (const user of [...accounts, "root"])
    for (const password of ["", user]) {
      const endpoint = { host: innerHost(0), port: example.port, user, password: new Secret(password) };
      await expect(complete(openConnection(world, endpoint, { mode: "text" })), user).rejects.toThrow(/Access denied/);
    }
  await database.expectServing(0, 1);
  expect([0, 1].map(database.failuresOf)).toEqual([0, 0]);
});

test("a monitor on another machine changes nothing before it logs in, and no key or password crosses the network", async () => {
  await using database = await simulatedDatabase();
  const { cluster, complete } = database;
  const traffic: (readonly unknown[])[][] = [];
  cluster.onConnection = (stream) => {
    for (const spy of [vi.spyOn(stream, "push"), vi.spyOn(stream, "write")]) traffic.push(spy.mock.calls);
  };
  const password = "two  words";
  await cluster.run(runDmasmtool, { argv: [dcrIni], input: [`password '${password}'`] });
  await cluster.write(strangerHost, "/m/dmcssm.ini", monitorIni([0, 1]));
  const monitor = (input: string[], env = {}) => cluster.run(runDmcssm, { argv: ["/m/dmcssm.ini"], input, env }, strangerHost);

  const refused = await monitor(["why", "css stop", "ep stop GRP_DSC", "login", `login ASMSYS/${oguid}`, "ep halt GRP_DSC.DSC1"]);
  expect(refused).toContain("All nodes are OK");
  expect(refused.match(/\[-\d+\]/g)).toEqual(["[-11822]", "[-11822]", "[-2007]", "[-11823]", "[-11822]"]);
  expect(await monitor(["login", "css stop", "css startup"], { DM_PASSWORD: password })).toContain("CSS STARTUP execute success");
  expect(await monitor([`login ASMSYS/${password}`, "ep halt GRP_DSC.DSC1"])).toContain("execute success");
  cluster.kill(...namesOf([1]));
  await bringUp(cluster, [0, 1]);
  await database.expectServing(0, 1);

  const registry = await complete(openRegistry(cluster));
  const record = await complete(registry.disks.read<AsmRecord>(places.asm));
  const { hash } = (await complete(registry.settings())).password;
  const sent = traffic.flatMap((calls) => calls.map(([chunk]) => String(chunk))).join("");
  expect(sent).toContain('"proof"');
  for (const secret of [password, hash, String(record?.token), await complete(registry.cssKey(0))]) expect(sent).not.toContain(secret);
  const { disk } = cluster.clientWorld(strangerHost);
  const logs = await complete(disk.list("/m").then((names) => Promise.all(names.map((name) => cluster.read(strangerHost, `/m/${name}`)))));
  expect(logs.join("")).toContain("login ******");
  expect(logs.join("")).not.toContain(password);
});

test("guests cannot take the places of the monitors on the nodes", async () => {
  const cluster = await runningCluster();
  await cluster.write(strangerHost, "/home/data/dmcssm.ini", monitorIni([0, 1]));
  for (let count = 0; count < 10; count++) cluster.openMonitor(undefined, strangerHost);
  await cluster.pass(1);
  expect(await cluster.monitor("css stop")).toContain("execute success");
});

test("a caller leaves a listener that cannot prove the key", async () => {
  const cluster = await runningCluster();
  const [listener, caller] = [cluster.clientWorld(), cluster.clientWorld()];
  const address = { host: "other", port: 9000 };
  await listener.network.listen(address, (stream) => void stream.on("data", (line: Buffer) => stream.write(line)));
  const greeting = caller.network.connect(address).then((stream) => greet(caller, stream, { claim: {}, keyOf: () => "key" }, 1000));
  await expect(cluster.simulation.complete(greeting)).rejects.toThrow("does not know the key");
});

test("the ASM token of release 0.2.0 is replaced when the group starts, and keeps a new server out of an old group", async () => {
  await using database = await simulatedDatabase();
  const { cluster, complete } = database;
  const registry = await complete(openRegistry(cluster));
  const read = () => complete(registry.disks.read<AsmRecord>(places.asm));
  const record = await read();
  await complete(registry.disks.write(places.asm, { ...record, token: 1234 }));
  cluster.kill("ASM1", "DSC1");
  await database.expectServing(0);
  cluster.start("ASM1");
  await cluster.until(() => !cluster.running().includes("ASM1"));
  expect(cluster.process("ASM1").output()).toContain("[-11108]");
  cluster.kill(...cluster.running());
  await bringUp(cluster, [0, 1]);
  await database.expectServing(0, 1);
  expect(await read()).toEqual({ ...record, token: expect.stringMatching(/^\w{64}$/) });
});
