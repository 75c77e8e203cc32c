/** Servers that were started by hand switch TLS on with three rolling restarts, and work together after every single restart. */
import { mkdtempDisposable, readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Child, freePort, nodeWorld } from "@skein/base";
import { checkoutFolder, openSql, whyNotEtcd } from "@skein/servers";
import { test } from "vitest";

const world = nodeWorld();
const hasEtcd = (await whyNotEtcd(world)) === null;

/** Undefined stands for a server without certificates. */
type Step = undefined | "allow" | "prefer" | "off";
type CommandLine = (step: Step) => string;

const schemeOf = (step: Step) => (step === undefined || step === "allow" ? "http" : "https");
const freeAddress = async () => `127.0.0.1:${await freePort(world)}`;
const patiently = { timeout: 90_000, interval: 100 };

async function openCluster() {
  const stack = new AsyncDisposableStack();
  const cwd = stack.use(await mkdtempDisposable(join(tmpdir(), "skein-transition-"))).path;
  const request = "req -x509 -newkey rsa:2048 -nodes -keyout own.key -out own.pem -subj /CN=own -addext subjectAltName=IP:127.0.0.1";
  await world.processes.run("openssl", request.split(" "), { cwd });
  const children = new Map<CommandLine, Child>();
  const stop = async (server: CommandLine, signal: "SIGTERM" | "SIGKILL") => {
    children.get(server)?.kill(signal);
    await children.get(server)?.exited;
  };
  const start = (server: CommandLine, step: Step) => {
    const [program = "", ...args] = server(step).trim().split(/\s+/);
    if (step !== undefined) args.push(`--tls-transition=${step}`);
    children.set(server, world.processes.spawn(join(checkoutFolder, "bin", program), args, { cwd, outputFile: join(cwd, "log") }));
  };
  stack.defer(async () => void (await Promise.all(children.keys().map((server) => stop(server, "SIGKILL")))));
  const curl = async (...args: string[]) => (await world.processes.run("curl", ["-s", "--noproxy", "*", ...args], { cwd })).stdout;
  return {
    cwd,
    /** Calls as a member at that step would. */
    get: (step: Step, url: string) => curl("--cacert", "own.pem", "--cert", "own.pem", "--key", "own.key", `${schemeOf(step)}://${url}`),
    /** `check` is given the step that all servers have reached. */
    async switchOn(servers: readonly CommandLine[], check: (reached: Step) => Promise<void>) {
      let reached: Step;
      try {
        for (const server of servers) start(server, reached);
        await check(reached);
        for (const step of ["allow", "prefer", "off"] as const) {
          for (const server of servers) {
            await stop(server, "SIGTERM");
            start(server, step);
            await check(reached);
          }
          reached = step;
        }
      } catch (error) {
        throw new Error(`after the step ${reached}:\n${(await readFile(join(cwd, "log"), "utf8")).slice(-6000)}`, { cause: error });
      }
    },
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

test.runIf(hasEtcd).concurrent("three masters and a worker", async ({ expect }) => {
  await using cluster = await openCluster();
  const members = await Promise.all(
    ["m1", "m2", "m3"].map(async (name) => ({ name, own: await freeAddress(), peer: await freeAddress() })),
  );
  const workerAddress = await freeAddress();
  const tls = (step: Step) => (step === undefined ? "" : "-ssl-ca own.pem -ssl-cert own.pem -ssl-key own.key");
  const founders = members.map(({ name, peer }) => `${name}=http://${peer}`).join();
  const masters = members.map(
    ({ name, own, peer }): CommandLine =>
      (step) =>
        `dm-master -name ${name} -master-addr ${own} -peer-urls ${peer} -initial-cluster ${founders} ${tls(step)}`,
  );
  const worker: CommandLine = (step) =>
    `dm-worker -worker-addr ${workerAddress} -join ${members.map(({ own }) => own).join()} ${tls(step)}`;
  const list = (step: Step, address = members[0]?.own) => cluster.get(step, `${address}/apis/v1alpha1/members`);

  await cluster.switchOn([...masters, worker], async (reached) => {
    await expect.poll(() => cluster.get(reached, `${workerAddress}/status`), patiently).toContain("Release Version");
    // A follower forwards the request, and the leader calls every master.
    for (const { own } of members) await expect.poll(() => list(reached, own), patiently).toMatch(/("alive": ?true.*){3}"free"/s);
  });

  const listed = await list("off");
  for (const { peer } of members) expect(listed).toContain(`https://${peer}`);
  expect(await list(undefined)).toContain("code=62004");
});

test.runIf(hasEtcd).concurrent("two placement drivers, a store and a SQL server", async ({ expect }) => {
  await using cluster = await openCluster();
  const members = await Promise.all(["p1", "p2"].map(async (name) => ({ name, own: await freeAddress(), peer: await freeAddress() })));
  const [storeAddress, port] = [await freeAddress(), await freePort(world)];
  const security = (...keys: string[]) => `[security]\n${keys.map((key, at) => `${key} = "own.${at < 2 ? "pem" : "key"}"\n`).join("")}`;
  await writeFile(join(cluster.cwd, "pd.toml"), security("cacert-path", "cert-path", "key-path"));
  await writeFile(join(cluster.cwd, "tikv.toml"), security("ca-path", "cert-path", "key-path"));
  await writeFile(join(cluster.cwd, "tidb.toml"), security("cluster-ssl-ca", "cluster-ssl-cert", "cluster-ssl-key"));
  const tls = (step: Step, name: string) => (step === undefined ? "" : `--config=${name}.toml`);
  const founders = members.map(({ name, peer }) => `${name}=http://${peer}`).join();
  const endpoints = members.map(({ own }) => own).join();
  const drivers = members.map(
    ({ name, own, peer }): CommandLine =>
      (step) => {
        const urls = `-client-urls ${schemeOf(step)}://${own} -peer-urls ${schemeOf(step)}://${peer}`;
        return `pd-server -name ${name} ${urls} -initial-cluster ${founders} ${tls(step, "pd")}`;
      },
  );
  const store: CommandLine = (step) => `tikv-server --addr ${storeAddress} --status-addr= -s store --pd ${endpoints} ${tls(step, "tikv")}`;
  const server: CommandLine = (step) => `tidb-server -host 127.0.0.1 -P ${port} -status 0 -path ${endpoints} ${tls(step, "tidb")}`;
  const query = async (text: string) => {
    await using session = await openSql({ host: "127.0.0.1", port, user: "root", password: "" }, { database: "test" });
    return await session.query(text);
  };
  const list = (step: Step, address = members[0]?.own) => cluster.get(step, `${address}/pd/api/v1/members`);

  let turn = 0;
  await cluster.switchOn([...drivers, store, server], async (reached) => {
    for (const { own } of members) await expect.poll(() => list(reached, own), patiently).toContain('"leader"');
    const write = turn++ === 0 ? "CREATE TABLE IF NOT EXISTS t (id INT PRIMARY KEY)" : `REPLACE INTO t VALUES (${turn})`;
    await expect.poll(() => query(write), patiently).toBeDefined();
  });

  expect(await query("SELECT COUNT(*) AS n FROM t")).toEqual([{ n: "12" }]);
  const listed = await list("off");
  for (const { peer } of members) expect(listed).toContain(`https://${peer}`);
  expect(await list(undefined)).toContain("code=62004");
});
