/** Dump files in MinIO. Every URL names this test's server and keys, so that the library looks for no others. */
import { mkdir, mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort, nodeWorld, type World } from "@skein/base";
import { endsWithUs } from "@skein/servers";
import { expect, test } from "vitest";
import { parseObjectUrl } from "../../packages/migration/src/config/object-url.ts";
import { ObjectFolder } from "../../packages/migration/src/copy/dump/object-folder.ts";
import { expectEarlierClaimRefused } from "../../packages/migration/src/copy/testing/claim-contract.ts";
import { build, inCache, once, toolchain } from "../clients/stock-client.ts";
import { patience, startLiveFixture } from "./live-fixture.ts";

const secret = "not+so/secret";

async function startMinio(world: World, folder: string) {
  const micromamba = await toolchain(world, "micromamba", "micromamba");
  const [prefix, packages] = [inCache("minio"), join(import.meta.dirname, "object-store.txt")];
  const create = ["create", "-qy", "-r", inCache("mamba"), "-p", prefix, "--override-channels", "-c", "conda-forge", "-f", packages];
  await once(world, "minio", packages, () => build(world, "MinIO", micromamba, create, import.meta.dirname));
  await mkdir(join(folder, "dumps"), { recursive: true });
  const address = `127.0.0.1:${await freePort(world)}`;
  const flags = ["server", "--quiet", "--address", address, "--certs-dir", `${folder}.certs`, folder];
  const { command, args } = await endsWithUs(world, { command: join(prefix, "bin/minio"), args: flags, basedir: null });
  const env = { MINIO_ROOT_USER: "tester", MINIO_ROOT_PASSWORD: secret, MINIO_UPDATE: "off", MINIO_BROWSER: "off" };
  const child = world.processes.spawn(command, args, { env, outputFile: `${folder}.log` });
  await expect.poll(async () => (await fetch(`http://${address}/minio/health/cluster`)).status, patience).toBe(200);
  return {
    url: (path: string, key = secret) => `s3://${path}?endpoint=http://${address}&access-key=tester&secret-access-key=${key}`,
    [Symbol.asyncDispose]: async () => {
      child.kill("SIGKILL");
      await child.exited;
    },
  };
}

test("a dump goes to an object store, and its load continues on another worker after kill -9", async () => {
  await using live = await startLiveFixture();
  const { cluster, from, to, must } = live;
  await using store = await startMinio(cluster.world, join(cluster.folder, "minio"));
  await cluster.addWorker("worker-2");
  const file = (name: string, mode: string, loader: object) =>
    live.file("shop", ["*"], { name, "task-mode": mode, "mysql-instances": [{ "source-id": "src", "block-allow-list": "b", loader }] });
  await from.query(`CREATE DATABASE shop; USE shop; CREATE TABLE bag SELECT seq AS id, REPEAT(MD5(seq), 30) AS v FROM seq_1_to_50000;
    CREATE TABLE \`o/d.d +%é\` (id INT PRIMARY KEY) SELECT 1 AS id; CREATE TABLE nothing (id INT PRIMARY KEY)`);

  for (const dir of [store.url("dumps/a", "wrong"), store.url("missing/a")]) {
    await must("start-task", await file("bad", "dump", { dir }));
    await expect.poll(() => live.why("bad"), patience).toContain("38172");
    await must("stop-task", "bad");
  }
  await must("start-task", await file("out", "dump", { dir: store.url("dumps/a") }));
  await cluster.eventually("the dump ends", async () => (await cluster.subtask("out"))?.stage === "Finished");
  const api = await (await fetch(`http://${cluster.masters[0]?.address}/api/v1/tasks`)).text();
  for (const shown of [api, (await cluster.dmctl("config", "task", "out")).stdout]) expect(shown).toContain("secret-access-key=******");

  await from.query("INSERT shop.bag VALUES (0, 'after the dump')");
  const load = await file("in", "load&sync", { dir: store.url("dumps/a/out.src"), "import-mode": "physical" });
  expect((await cluster.dmctl("start-task", load)).stdout).toContain("import-mode physical runs as the usual copy");
  await expect.poll(() => to.query("SELECT id FROM shop.bag LIMIT 1"), { ...patience, interval: 20 }).toHaveLength(1);
  await cluster.workers[0]?.kill("SIGKILL");
  await live.applied("in");
  await live.expectEqual("shop");
  // The dump task has moved too, and a second dump would have the added row.
  expect(await cluster.subtask("out")).toMatchObject({ stage: "Finished", dump: { finishedRows: 50_001 } });
  expect(await cluster.logs(1000)).not.toContain(secret);
});

test("a dump in an object store stays as it is when a worker wakes that was frozen in an earlier one", async () => {
  const world = nodeWorld();
  await using files = await mkdtempDisposable(join(tmpdir(), "skein-minio-"));
  await using store = await startMinio(world, join(files.path, "minio"));
  using folder = new ObjectFolder(world, parseObjectUrl(store.url("dumps/a")), new AbortController().signal);
  await expectEarlierClaimRefused(folder);
});
