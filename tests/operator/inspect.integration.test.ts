/** The commands that visit hosts without changing a cluster. They need no packages, so the cluster is only a meta.yaml. */
import { cp, mkdir, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { PassThrough, Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { runOperator } from "../../packages/operator/src/commands/run-operator.ts";
import { openClusterStore } from "../../packages/operator/src/run/cluster-store.ts";
import { parseTopology } from "../../packages/operator/src/topology/parse.ts";
import { startTestHosts, type TestHosts } from "./hosts/test-hosts.ts";

const [first, second, dead] = ["203.0.113.101", "203.0.113.102", "203.0.113.250"];
let hosts: TestHosts;
const local = (path: string) => join(hosts.folder, path);

beforeAll(async () => {
  hosts = await startTestHosts(2);
  const layout = `global: {user: root, deploy_dir: /srv/dm, trusted_network: true}
master_servers: [{host: ${first}, os: linux, arch: amd64}]
worker_servers: [{host: ${first}}, {host: ${second}}]
monitoring_servers: [{host: ${dead}}]
grafana_servers: [{host: ${dead}}]`;
  const meta = { user: "root", version: "v8.5.0", topology: parseTopology("dm", layout, "layout") };
  await openClusterStore(hosts.world, "dm", local("storage/dm")).save("prod", meta);
  await cp(hosts.keyFile, local("storage/dm/clusters/prod/ssh/id_rsa"));
});
afterAll(() => hosts?.[Symbol.asyncDispose]());

async function dm(line: string, ...more: string[]) {
  const [stdout, stderr] = [new PassThrough(), new PassThrough()];
  const around = { world: hosts.world, env: { TIUP_HOME: hosts.folder }, signal: new AbortController().signal };
  const code = await runOperator("dm", [...line.split(" "), ...more], { ...around, stdin: Readable.from([]), stdout, stderr });
  return { code, stdout: await text(stdout.end()), stderr: await text(stderr.end()) };
}

test("list shows the readable clusters even if one is damaged", async () => {
  expect(JSON.parse((await dm("list --format json")).stdout)).toMatchObject({
    clusters: [{ name: "prod", user: "root", version: "v8.5.0" }],
  });
  const damaged = local("storage/dm/clusters/damaged");
  await mkdir(damaged);
  await writeFile(join(damaged, "meta.yaml"), "[");
  const listed = await dm("list");
  await rm(damaged, { recursive: true });
  expect(listed).toEqual({ code: 1, stdout: expect.stringMatching(/^prod +root +v8.5.0/m), stderr: expect.stringContaining(damaged) });
});

test("display reports drift, restarts and dead hosts", async () => {
  await hosts.on(
    first,
    `mkdir -p /srv/dm/dm-master-8261/bin; echo v8.4.0 >/srv/dm/dm-master-8261/bin/.version
    systemd-run -u dm-master-8261 -p Restart=always sh -c 'mkdir /run/crashed-once || exec sleep infinity'`,
  );
  await vi.waitFor(() => hosts.on(first, "pgrep -x sleep"), 60_000);
  const { code, stdout, stderr } = await dm("display prod --versions --uptime --process --status-timeout 100");
  expect(code).toBe(0);
  expect(stdout).toMatch(/101:8261 +dm-master +\S+ +8261\/8291 +linux\/x86_64 +Down +[\d.]+M +- +- +\d\w+ +v8.4.0 /);
  expect(stdout).toMatch(/102:8262 +dm-worker .* N\/A .*\n.* grafana .* Down .*\n.* prometheus .* Down .*\nTotal nodes: 5\n$/);
  expect(stderr).toContain(`Not inspected: cannot connect to root@${dead}:22`);
  expect(stderr).toContain(`Drift: dm-master ${first}:8261 has v8.4.0 installed, but the metadata says v8.5.0`);
  expect(stderr).toContain(`Restarts: systemd restarted dm-master ${first}:8261 once`);
  expect(stderr).toContain(`Drift: dm-worker ${second}:8262 has no unit`);
  expect((await dm("display prod --version")).stdout).toBe("v8.5.0\n");
});

describe("exec", () => {
  test("runs once per host and shows every output, although some hosts fail", async () => {
    const { code, stdout, stderr } = await dm("exec prod --format json --command", 'hostname; [ "$HOSTNAME" = host101 ]');
    expect(JSON.parse(stdout).results).toMatchObject([
      { host: first, code: 0, stdout: "host101\n" },
      { host: second, code: 1, stdout: "host102\n" },
      { host: dead, code: null, error: expect.stringContaining("cannot connect") },
    ]);
    expect([code, stderr]).toEqual([1, expect.stringContaining(`failed on ${second},${dead}`)]);
  });

  test("fills in each instance's fields, and runs nothing if one is missing or on a dry run", async () => {
    expect((await dm(`exec prod -N ${first} --command`, 'echo {{ .Port }} {{"{{"}}')).stdout).toMatch(/^8261 \{\{$.*^8262 \{\{$/ms);
    expect((await dm("exec prod --command", "touch /srv/ran {{.DataDir}}")).stderr).toContain("80241");
    expect((await dm("exec prod --dry-run --command", "touch /srv/ran")).code).toBe(0);
    expect(await hosts.on(first, "ls /srv")).not.toContain("ran");
  });
});

test("push and pull keep a folder's files and modes, and hosts do not overwrite each other", async () => {
  await mkdir(local("tools/empty"), { recursive: true });
  await writeFile(local("tools/it's a tool"), "content", { mode: 0o700 });
  expect(await dm("push prod -R dm-worker", local("tools"), "{{.DeployDir}}/")).toMatchObject({ code: 0 });
  expect((await dm("pull prod -R dm-worker {{.DeployDir}}/tools", local("back"))).stderr).toContain("80242");
  expect(await dm("pull prod -R dm-worker --compress -l 1000 {{.DeployDir}}/tools", local("back/{{.Host}}"))).toMatchObject({ code: 0 });
  for (const host of [first, second]) {
    const tool = local(`back/${host}/it's a tool`);
    expect(await readdir(local(`back/${host}`))).toEqual(["empty", "it's a tool"]);
    expect([await readFile(tool, "utf8"), (await stat(tool)).mode & 0o777]).toEqual(["content", 0o700]);
  }
  expect(await dm(`pull prod -N ${first} missing`, local("back"))).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("No such file"),
  });
});

describe("check", () => {
  async function check(flags = "-u root") {
    const servers = (ports: string) => `[{host: ${first}, ${ports}}, {host: ${second}, ${ports}}]`;
    const layout = `global: {deploy_dir: /srv/new}\nmaster_servers: ${servers("port: 9261, peer_port: 9291")}\nworker_servers: ${servers("port: 9262")}`;
    await writeFile(local("new.yaml"), layout);
    const { code, stdout } = await dm(`check --format json ${flags} -i`, hosts.keyFile, local("new.yaml"));
    const rows = (JSON.parse(stdout) as { result: object[] }).result.map((row) => Object.values(row).join(" "));
    return { code, rows, failures: rows.filter((row) => row.includes(" Fail ")) };
  }

  test("passes empty hosts and leaves no listener", async () => {
    const { code, rows, failures } = await check("-u root --enable-disk");
    expect([code, failures]).toEqual([0, []]);
    expect(rows).toContain(`${first} connectivity Pass reaches every port it needs (3)`);
    expect(await hosts.on(second, "ss -ltn")).not.toContain(":92");
  });

  test("names a user without sudo", async () => {
    expect((await check(`-u admin -N ${first}`)).failures).toEqual([expect.stringContaining(`${first} sudo Fail`)]);
  });

  test("names a blocked port, a port in use and a directory in use", async () => {
    await hosts.on(first, "ip rule add dport 9291 prohibit");
    await hosts.on(second, "mkdir -p /srv/new/dm-worker-9262/old; systemd-run --socket-property=ListenStream=9262 sleep infinity");
    expect(await check()).toMatchObject({
      code: 1,
      failures: [
        `${first} connectivity Fail cannot reach dm-master at ${second}:9291: Permission denied`,
        `${second} exist Fail /srv/new/dm-worker-9262 already exists`,
        `${second} listening-port Fail port 9262 is already in use`,
      ],
    });
  });

  test("--apply changes a setting for good, unless it is a dry run", async () => {
    // The kernel's real settings must be read-only, or this test would tune the whole machine. A plain file stands in for one.
    await hosts.on(
      first,
      "for path in /proc/sys/vm /proc/sys/fs /sys/kernel /sys/devices; do findmnt -n -o OPTIONS -T $path | tail -n 1 | grep ^ro; done",
    );
    const setting = "/proc/sys/net/core/somaxconn";
    await hosts.on(first, `echo 128 >/run/setting; mount --bind /run/setting ${setting}`);
    await check(`-u root -N ${first} --apply --dry-run`);
    expect(await hosts.on(first, `cat ${setting}`)).toBe("128\n");
    await check(`-u root -N ${first} --apply`);
    expect(await hosts.on(first, `cat ${setting} /etc/sysctl.d/99-tiup-*`)).toBe("32768\nnet.core.somaxconn = 32768\n");
  });
});

test("audit lists a failed command, shows its error, and deletes only old entries", async () => {
  await dm("display missing");
  const id = /^(\w+) .* tiup dm display missing$/m.exec((await dm("audit")).stdout)?.[1];
  expect((await dm(`audit ${id}`)).stdout).toMatch(/OPERATION TIME.*\tERROR\t.*missing/s);
  await writeFile(local("storage/dm/audit/4D5kQY"), "tiup dm list\n");
  expect((await dm("audit cleanup")).code).toBe(1);
  expect((await dm("audit cleanup -y")).stdout).toMatch(/^Deleted 1 /);
  expect([(await dm("audit 4D5kQY")).code, (await dm(`audit ${id}`)).code]).toEqual([1, 0]);
});
