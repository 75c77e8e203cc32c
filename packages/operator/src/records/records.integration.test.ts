import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { listAudit, openAudit, readAudit } from "./audit.ts";
import { lockCluster } from "./cluster-lock.ts";

const world = nodeWorld();
let storage = "";
beforeEach(async () => {
  storage = await mkdtemp(join(tmpdir(), "skein-records-"));
  return () => rm(storage, { recursive: true });
});

test("an audit entry exists from the start, is private, and keeps its arguments exactly", async () => {
  const argv = ["tiup-dm", "exec", "--command", "echo 1+1 100%\nü", ""];
  const audit = await openAudit(world, storage, argv, "ticket/7");
  const entry = await readAudit(world, storage, audit.id);
  expect(entry.argv).toEqual(argv);
  audit.log("INFO", "started");
  audit.log("ERROR", "two\nlines", { code: 1 });
  await audit[Symbol.asyncDispose]();
  expect(await readFile(entry.file, "utf8")).toMatch(/^.*\n\S+\tINFO\tstarted\n\S+\tERROR\ttwo\n\tlines\t\{"code":1\}\n$/);
  expect((await stat(entry.file)).mode & 0o777).toBe(0o600);
});

test("reads TiUP's audit files, with IDs in seconds or nanoseconds, and ignores other files", async () => {
  await mkdir(join(storage, "audit"));
  for (const name of ["h45SSRsTxLn", "4D5kQY", "notes.txt"]) await writeFile(join(storage, "audit", name), "%2Fbin%2Ftiup-dm a+b 5%\n");
  expect((await listAudit(world, storage)).map(({ timeMs, argv }) => [new Date(timeMs).toISOString().slice(0, 19), ...argv])).toEqual([
    ["2020-08-13T05:38:19", "/bin/tiup-dm", "a b", "5%"],
    ["2026-11-21T06:22:13", "/bin/tiup-dm", "a b", "5%"],
  ]);
  for (const id of ["notes.txt", "4D5kQY_/../notes.txt", "4D5kQZ", ""])
    await expect(readAudit(world, storage, id)).rejects.toMatchObject({ code: 80232 });
});

test("a lock names its holder, covers one cluster, and ends when the holder is killed", async () => {
  const script = `import { nodeWorld } from "@skein/base"; import { lockCluster } from "./cluster-lock.ts";
    await lockCluster(nodeWorld(), process.argv[1], "prod", "upgrade prod"); console.log();`;
  const holder = spawn(process.execPath, ["-e", script, storage], { cwd: import.meta.dirname });
  onTestFinished(() => void holder.kill());
  await once(holder.stdout, "data");
  await expect(lockCluster(world, storage, "prod", "stop")).rejects.toThrow(new RegExp(`80230.*pid ${holder.pid}.*upgrade prod`));
  await using _other = await lockCluster(world, storage, "test", "stop");
  holder.kill("SIGKILL");
  await using _freed = await vi.waitFor(() => lockCluster(world, storage, "prod", "stop"), 60_000);
});
