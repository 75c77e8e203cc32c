/** The servers run in a network namespace, and the test calls everything on all of their ports from outside it. */
import { mkdtempDisposable, readFile } from "node:fs/promises";
import { connect, type IncomingHttpHeaders, type OutgoingHttpHeaders } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { httpCall, whyNoNamespaces } from "@skein/cli";
import { checkoutFolder, listeningPorts } from "@skein/servers";
import { expect, test } from "vitest";
import { createNetwork } from "../../packages/cli/src/playground/network.ts";
import { connectionKinds, connectPeer } from "../../packages/store/src/raftstore/transport/tcp-transport.ts";
import { grpcMethods, httpRoutes } from "./routes.ts";

const world = nodeWorld();
const sqlPort = 4000;

const harmless = [...["health", "metrics", "ready", "status", "version"].map((name) => `GET /${name}`), "/grpc.health.v1.Health/Check"];
const harmlessOfPd = ["ping", ...["health", "ping", "replication_mode/status", "status", "version"].map((name) => `api/v1/${name}`)];

function serversOn(host: string, isTls: boolean) {
  const tls = (flags: string) => (isTls ? flags : "");
  const dm = tls("-ssl-ca own.pem -ssl-cert own.pem -ssl-key own.key");
  const pd = `${isTls ? "https" : "http"}://${host}:2379`;
  return [
    ["dm-master", `-master-addr ${host}:8261 -openapi ${dm}`, [8261]],
    ["dm-worker", `-worker-addr ${host}:8262 -join ${host}:8261 ${dm}`, [8262]],
    ["pd-server", `-client-urls ${pd} ${tls("-cacert own.pem -cert own.pem -key own.key")}`, [2379]],
    ["tikv-server", `--addr ${host}:20160 --status-addr ${host}:20180 --pd ${host}:2379 -s store ${tls("-C tikv.toml")}`, [20160, 20180]],
    ["tidb-server", `-store memory -temp-dir . ${tls("-config tidb.toml")}`, [sqlPort, 10080]],
  ] as const;
}

async function writeTlsFiles(cwd: string, host: string): Promise<void> {
  const request = `req -x509 -newkey ed25519 -nodes -keyout own.key -out own.pem -subj /CN=own -addext subjectAltName=IP:${host}`;
  expect(await world.processes.run("openssl", request.split(" "), { cwd })).toMatchObject({ code: 0 });
  const section = (ca: string, cert: string, key: string) => `[security]\n${ca} = "own.pem"\n${cert} = "own.pem"\n${key} = "own.key"\n`;
  await world.disk.writeFileAtomic(join(cwd, "tikv.toml"), section("ca-path", "cert-path", "key-path"));
  await world.disk.writeFileAtomic(join(cwd, "tidb.toml"), section("cluster-ssl-ca", "cluster-ssl-cert", "cluster-ssl-key"));
}

/** The calls that were not refused. HTTP/2 carries gRPC and plain requests alike. */
async function answered(url: string, calls: readonly string[]): Promise<string[]> {
  await using stack = new AsyncDisposableStack();
  const session = stack.adopt(connect(url, { rejectUnauthorized: false }), (each) => each.destroy());
  const send = (headers: OutgoingHttpHeaders) =>
    new Promise<IncomingHttpHeaders>((resolve, reject) => {
      const stream = session.request(headers, { endStream: true }).once("error", reject);
      let head: IncomingHttpHeaders = {};
      stream.once("response", (given) => (head = given)).once("close", () => resolve(head));
      stream.resume();
    });
  const open: string[] = [];
  for (const call of calls) {
    const [method, path] = call.split(" ");
    const isRefused =
      path === undefined
        ? (await send({ ":method": "POST", ":path": call, "content-type": "application/grpc" }))["grpc-status"] === "16"
        : Number((await send({ ":method": method, ":path": path }))[":status"]) === 403;
    if (!isRefused) open.push(call);
  }
  return open.sort();
}

test.for([false, true])("a stranger gets only harmless reads from any port (TLS: %s)", async (isTls, { skip }) => {
  const whyNot = await whyNoNamespaces(world);
  if (whyNot !== null) skip(whyNot);
  const calls = [...httpRoutes(), ...(await grpcMethods())];
  const samples = ["POST /pd/api/v1/config", "GET /api/v1/sources", "GET /apis/v1alpha1/tasks/1", "GET /debug/state", "GET /dashboard/"];
  expect(calls).toEqual(expect.arrayContaining([...samples, "/pb.Master/RegisterWorker", "/tikvpb.Tikv/RawGet", "/etcdserverpb.KV/Range"]));

  await using stack = new AsyncDisposableStack();
  const cwd = stack.use(await mkdtempDisposable(join(tmpdir(), "skein-strangers-"))).path;
  const host = await stack.use(await createNetwork(world, "namespaces")).addHost("servers");
  if (isTls) await writeTlsFiles(cwd, host.address);
  for (const [program, flags, ports] of serversOn(host.address, isTls)) {
    const { command, args } = await host.command(join(checkoutFolder, "bin", program), flags.trim().split(" "));
    const child = world.processes.spawn(command, args, { cwd, outputFile: join(cwd, `${program}.log`) });
    stack.defer(async () => {
      child.kill("SIGKILL");
      await child.exited;
    });
    await expect.poll(() => listeningPorts(world, child.pid ?? 0), { message: program, timeout: 60_000 }).toEqual(ports);
    // The SQL port has logins of its own.
    for (const port of ports.filter((each) => each !== sqlPort)) {
      const address = `${host.address}:${port}`;
      const expected = [...harmless, ...(program === "pd-server" ? harmlessOfPd.map((path) => `GET /pd/${path}`) : [])].sort();
      for (const scheme of isTls ? ["http", "https"] : ["http"])
        expect(await answered(`${scheme}://${address}`, calls), `${scheme} of ${program}`).toEqual(expected);
      const refusal = { status: 403, text: expect.stringContaining(isTls ? "client certificate" : "--trusted-network") };
      expect(await httpCall(world, address, "POST", "/config", "{}")).toEqual(refusal);
    }
  }

  const status = async () => (await httpCall(world, `${host.address}:2379`, "GET", "/pd/api/v1/replication_mode/status")).text;
  await expect.poll(status).toContain('"mode": "majority"');
  await expect.poll(() => httpCall(world, `${host.address}:20180`, "GET", "/ready")).toMatchObject({ status: 200 });
  const change = ["-u", `${host.address}:2379`, "config", "set", "max-replicas", "1"];
  const refused = { code: 1, stdout: expect.stringContaining("access denied") };
  expect(await world.processes.run(join(checkoutFolder, "bin/pd-ctl"), change, { env: { PD_ADDR: "" } })).toMatchObject(refused);
  // Stores talk to each other on their clients' port. A member that says hello would be told the store's id.
  const identity = { clusterId: BigInt(/cluster=(\d+)/.exec(await readFile(join(cwd, "pd-server.log"), "utf8"))?.[1] ?? ""), storeId: 9 };
  const hello = { address: `${host.address}:20160`, kind: connectionKinds.who, identity, signal: new AbortController().signal };
  expect(identity.clusterId).toBeGreaterThan(0n);
  expect(await (await connectPeer(world, hello)).toArray().catch(() => [])).toEqual([]);
});
