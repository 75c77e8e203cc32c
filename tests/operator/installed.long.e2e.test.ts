/** A control machine that has nothing but a copy of the mirror: no checkout, Node, npm or etcd. */
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { checkoutFolder, makePrivateFolder } from "@skein/servers";
import { beforeAll, expect, onTestFinished, test } from "vitest";

const world = nodeWorld();
let cwd = "";

const onMachine = (line: string) =>
  ["env", ["-i", `HOME=${cwd}`, `TMPDIR=${cwd}`, `PATH=${cwd}/.tiup/bin:${cwd}/bin`, "sh", "-ec", line], { cwd }] as const;

async function mustRun(...call: Parameters<typeof world.processes.run>): Promise<string> {
  const { code, stdout, stderr } = await world.processes.run(...call);
  expect(code, stdout + stderr).toBe(0);
  return stdout + stderr;
}
const shell = (line: string) => mustRun(...onMachine(line));
const build = (...flags: string[]) => mustRun(join(checkoutFolder, "skein"), ["package", "--mirror", "mirror", ...flags], { cwd });

beforeAll(async () => {
  cwd = await makePrivateFolder(world, "installed");
  await mustRun("sh", ["-ec", "mkdir bin; ln -s /usr/bin/* bin; rm -f bin/node bin/np[mx] bin/etcd"], { cwd });
  await build();
  await shell("mv mirror/keys keys; mirror/local_install.sh; mv keys mirror");
});

test("runs the operator and the consoles", async () => {
  const names = (JSON.parse(await shell("tiup list --format json")) as { name: string }[]).map(({ name }) => name);
  expect(names.join(" ")).toBe(
    "alertmanager blackbox_exporter cluster ctl dm dm-master dm-worker dmctl grafana node_exporter pd playground prometheus tidb tikv tiup",
  );
  expect(await shell("tiup dm template")).toContain("master_servers:");
  expect(await shell("tiup cluster:v8.5.0 template")).toContain("tikv_servers:");
  expect(await shell("tiup dmctl -V")).toContain("Release Version: v8.5.0");
});

test("runs a playground with the packaged etcd", async () => {
  const playground = world.processes.spawn(...onMachine("exec tiup playground v8.5.0 --pd 3 --kv 1 -T one --network loopback >log 2>&1"));
  onTestFinished(async () => {
    playground.kill("SIGTERM");
    await playground.exited;
  });
  const ready = /^ready: --pd ([\d.:]+)/m;
  await expect.poll(() => shell("cat log"), { timeout: 180_000, interval: 500 }).toMatch(ready);
  const address = ready.exec(await shell("cat log"))?.[1];
  expect(await shell(`tiup ctl:v8.5.0 pd -u http://${address} member`)).toContain('"pd-3"');
  expect(await shell("tiup playground display -T one")).toMatch(/sql-1 \S+ \(running\).*store-1/s);
  expect(await shell("tiup status")).toMatch(/one +playground +\d+ +RUNNING/);
  playground.kill("SIGTERM");
  expect(await playground.exited).toMatchObject({ code: 0 });
});

test("the same build can be published again, and a new version is an update", async () => {
  await build("--as", "v8.5.0", "--as", "v8.5.1");
  expect(await shell("tiup update --self && tiup update dm")).toContain("dm version v8.5.1 is now installed");
  expect(await shell("readlink .tiup/bin/tiup")).toContain("/v8.5.1/");
});
