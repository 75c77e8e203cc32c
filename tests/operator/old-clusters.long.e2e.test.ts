/** Clusters that version 0.2.0 deployed with its own programs are upgraded and switch TLS, while a client writes. */
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { type DatabaseServer, openSql, startMariadb } from "@skein/servers";
import { expect, type TestContext, test } from "vitest";
import { inCache, once } from "../clients/stock-client.ts";
import { unpackRelease } from "../support/old-release.ts";
import { a, b, type CommandOptions, type ControlMachine, c, on, patiently, startControlMachine } from "./control-machine.ts";

const world = nodeWorld();
const timeout = 2_400_000;

/** Options that run the old tiup with a mirror of the old programs. They have the same version name as today's. */
async function oldRelease(skip: TestContext["skip"]): Promise<Required<Pick<CommandOptions, "program" | "env">>> {
  const folder = await unpackRelease(world, "0.2.0", "--include=dev");
  if (folder === null) return skip("the checkout lacks the history of version 0.2.0");
  const mirror = inCache("mirror-0.2.0");
  await once(world, "mirror-0.2.0", join(folder, "package-lock.json"), async () => {
    await world.disk.remove(mirror, { recursive: true });
    const script = `import { nodeWorld } from "@skein/base";
      import { allComponents, buildMirror, compatibleVersion } from "./packages/cli/src/package/mirror/build-mirror.ts";
      const components = allComponents().filter(({ name }) => /^(dm-master|dm-worker|dmctl|pd|tikv|tidb)$/.test(name));
      await buildMirror(nodeWorld(), process.argv[1], { components, versions: [compatibleVersion] });`;
    const built = await world.processes.run(process.execPath, ["--input-type=module", "-e", script, mirror], { cwd: folder });
    expect(built).toMatchObject({ code: 0 });
  });
  return { program: join(folder, "bin/tiup"), env: { TIUP_MIRRORS: mirror } };
}

/** Repeats `write` until the command ends; a write that throws is an outage. */
async function whileWriting<T>(command: Promise<T>, write: () => Promise<void>): Promise<T> {
  do await write();
  while ((await Promise.race([command, world.clock.sleep(500)])) === undefined);
  return command;
}

/** With `name`, the call shows that cluster's client certificate. */
async function get({ hosts, home }: ControlMachine, url: string, name?: `${"dm" | "cluster"}/clusters/${string}`): Promise<string> {
  const tls = join(home, "storage", name ?? "", "tls");
  const identity = name === undefined ? [] : ["--cacert", `${tls}/ca.crt`, "--cert", `${tls}/client.crt`, "--key", `${tls}/client.pem`];
  return (await hosts.world.processes.run("curl", ["-s", "--noproxy", "*", ...identity, `${name ? "https" : "http"}://${url}`])).stdout;
}

async function startMigration(stack: AsyncDisposableStack, old: CommandOptions, hasTls: boolean) {
  const control = stack.use(await startControlMachine(3));
  const [source, target] = [stack.use(await startMariadb(world)), stack.use(await startMariadb(world))];
  const [writer, reader] = [stack.use(await openSql(source)), stack.use(await openSql(target))];
  const { hosts, oldVersion, home } = control;
  const expose = async ({ port, user, password }: DatabaseServer) => {
    await hosts.expose(port);
    return { host: hosts.controlAddress, port, user, password };
  };
  await writer.query("CREATE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY)");
  await control.write("topology.yaml", { global: { enable_tls: hasTls }, master_servers: on(a, b, c), worker_servers: on(a) });
  await control.write("source.yaml", { "source-id": "one", from: await expose(source) });
  await control.write("task.yaml", {
    name: "shop",
    "task-mode": "all",
    "target-database": await expose(target),
    "mysql-instances": [{ "source-id": "one", "block-allow-list": "shop" }],
    "block-allow-list": { shop: { "do-dbs": ["shop"] } },
  });
  await control.tiup(`dm deploy live ${oldVersion} topology.yaml -y -i ${hosts.keyFile}`, old);
  await control.tiup("dm start live", old);
  const tls = join(home, "storage/dm/clusters/live/tls");
  const identity = hasTls ? `--ssl-ca ${tls}/ca.crt --ssl-cert ${tls}/client.crt --ssl-key ${tls}/client.pem` : "";
  await control.tiup(`dmctl --master-addr ${a}:8261 ${identity} operate-source create source.yaml`, old);
  await control.tiup(`dmctl --master-addr ${a}:8261 ${identity} start-task task.yaml`, old);
  await control.tiup(`mirror set ${control.mirror}`);

  const members = (host: string, withTls: boolean, query = "") =>
    get(control, `${host}:8261/apis/v1alpha1/members${query}`, withTls ? "dm/clusters/live" : undefined);
  const mastersAnswer = async () => {
    for (const host of [a, b, c])
      for (const withTls of [false, true]) if (/"result": ?true/.test(await members(host, withTls, "?leader=true"))) return true;
    return false;
  };
  let count = 0;
  const write = async () => {
    await writer.query(`INSERT INTO shop.orders VALUES (${++count})`);
    expect(await mastersAnswer()).toBe(true);
  };
  const run = async (line: string, options?: CommandOptions) => {
    const { code, output } = await whileWriting(control.attempt(`dm ${line} -y`, options), write);
    await expect.poll(() => reader.query("SELECT COUNT(*) AS n FROM shop.orders"), patiently).toEqual([{ n: String(count) }]);
    return { code, output };
  };
  return { control, run, members };
}

const ended = (code: number | null, part: string) => ({ code, output: expect.stringContaining(part) });

test("a DM cluster without TLS is maintained, upgraded and closed", { timeout }, async ({ skip }) => {
  const old = await oldRelease(skip);
  await using stack = new AsyncDisposableStack();
  const { control, run, members } = await startMigration(stack, old, false);
  const advice = "`tiup dm tls live enable`";

  // The old worker gets new files, and a new worker joins the old masters.
  expect(await run("reload live -R dm-worker")).toEqual(ended(0, "successfully"));
  expect(await run(`scale-out live ${await control.write("worker.yaml", { worker_servers: on(b) })}`)).toEqual(ended(0, "successfully"));
  expect(await run("tls live enable")).toEqual(ended(1, "code=80330"));

  expect(await run(`upgrade live ${control.newVersion}`)).toEqual(ended(0, advice));
  expect(await control.metaOf("dm", "live")).toContain("trusted_network: true");
  expect(await control.attempt("dm display live")).toMatchObject(ended(0, advice));

  const kill = { at: /restart 1 of 3.*Restart dm-master.*Restart dm-master/s, signal: "SIGKILL" } as const;
  expect(await run("tls live enable", { kill })).toMatchObject({ code: null });
  expect(await run("tls live enable")).toEqual(ended(0, "TLS is enabled"));
  expect((await control.attempt("dm display live")).output).not.toContain("Open:");
  for (const host of [a, b, c]) {
    expect(await members(host, false)).toContain("code=62004");
    expect(await members(a, true)).toContain(`https://${host}:8291`);
  }
});

test("a SQL cluster with three placement drivers is upgraded and closed", { timeout }, async ({ skip }) => {
  const old = await oldRelease(skip);
  await using control = await startControlMachine(3);
  const { hosts, oldVersion, newVersion } = control;
  const at = (...addresses: string[]) => addresses.map((host) => ({ host, ignore_exporter: true }));
  await control.write("topology.yaml", { pd_servers: at(a, b, c), tikv_servers: at(a, b, c), tidb_servers: at(a, b) });
  await control.tiup(`cluster deploy live ${oldVersion} topology.yaml -y -i ${hosts.keyFile}`, old);
  await control.tiup("cluster start live --wait-timeout 300", old);
  await control.tiup(`mirror set ${control.mirror}`);
  /** Like a load balancer, this goes to the other SQL server if one fails. */
  const sql = async (text: string) => {
    const failures = [];
    for (const host of [a, b]) {
      const { code, stdout, stderr } = await hosts.world.processes.run("mariadb", [
        "--no-defaults",
        `-h${host}`,
        "-P4000",
        "-uroot",
        "-Ne",
        text,
        "test",
      ]);
      if (code === 0) return stdout.trim();
      failures.push(stderr);
    }
    throw new Error(failures.join(""));
  };
  await sql("CREATE TABLE orders (id INT PRIMARY KEY)");
  const regions = async () => JSON.parse(await get(control, `${a}:2379/pd/api/v1/regions`)) as { regions: { peers: object[] }[] };
  await expect.poll(async () => (await regions()).regions.every(({ peers }) => peers.length === 3), patiently).toBe(true);
  let count = 0;
  const run = (line: string) =>
    whileWriting(control.tiup(`cluster ${line} -y --wait-timeout 300`), async () => void (await sql(`REPLACE orders VALUES (${++count})`)));

  expect(await run(`upgrade live ${newVersion}`)).toContain("`tiup cluster tls live enable`");
  await run("tls live enable --pause");
  for (const name of [undefined, "cluster/clusters/live"] as const)
    expect(await get(control, `${a}:2379/pd/api/v1/stores`, name)).toContain(`${c}:20160`);
  expect(await run("tls live enable")).toContain("TLS is enabled");

  expect(await sql("SELECT COUNT(*) FROM orders")).toBe(String(count));
  for (const host of [a, b, c]) {
    for (const url of [`${host}:2379/pd/api/v1/stores`, `${host}:20180/config`]) expect(await get(control, url)).toContain("code=62004");
    expect(await get(control, `${a}:2379/pd/api/v1/members`, "cluster/clusters/live")).toContain(`https://${host}:2380`);
  }
});

test("a DM cluster with TLS is upgraded and opened", { timeout }, async ({ skip }) => {
  const old = await oldRelease(skip);
  await using stack = new AsyncDisposableStack();
  const { control, run, members } = await startMigration(stack, old, true);
  expect(await run(`upgrade live ${control.newVersion}`)).toMatchObject({ code: 0, output: expect.not.stringContaining("Open:") });
  expect(await members(a, false)).toContain("code=62004");
  expect(await run("tls live disable --clean-certificate")).toEqual(ended(0, "TLS is disabled"));
  for (const host of [a, b, c]) expect(await members(a, false)).toContain(`http://${host}:8291`);
});
