/** Mistakes that must be caught before any host is contacted. The World here has no network. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { nodeWorld, type World } from "@skein/base";
import { afterAll, beforeAll, expect, test } from "vitest";
import { storageFolder } from "../home/home.ts";
import { lockCluster } from "../records/cluster-lock.ts";
import { openClusterStore } from "../run/cluster-store.ts";
import { beginJournal } from "../run/journal.ts";
import { metaOf, on } from "../testing/sample-plans.ts";
import type { Kind } from "../topology/types.ts";
import { commandList } from "./command-list.ts";
import { parseInvocation } from "./invocation.ts";
import { createPrompts } from "./prompts.ts";
import { runOperator } from "./run-operator.ts";

const real = nodeWorld();
const world: World = { ...real, network: { ...real.network, connect: () => Promise.reject(new Error("no network")) } };
const env = { TIUP_HOME: mkdtempSync(join(tmpdir(), "skein-frame-")) };
const storage = storageFolder(env, "dm");
const file = join(env.TIUP_HOME, "topology.yaml");
const { signal } = new AbortController();

beforeAll(async () => {
  const content = { master_servers: on("a"), worker_servers: on("a", "b") };
  const clusters = openClusterStore(world, "dm", storage);
  writeFileSync(file, JSON.stringify(content));
  for (const name of ["prod", "halfway"]) await clusters.save(name, metaOf(content));
  await beginJournal(world.disk, clusters.folderOf("halfway"), { command: "upgrade", identity: "", metaText: "", plan: [], success: "" });
  await beginJournal(world.disk, clusters.folderOf("fresh"), { command: "deploy", identity: "", metaText: "", plan: [], success: "" });
  await openClusterStore(world, "cluster", storageFolder(env, "cluster")).save(
    "kv",
    metaOf({ pd_servers: on("z"), tidb_servers: on("z") }),
  );
});
afterAll(() => rmSync(env.TIUP_HOME, { recursive: true }));

const dm = (line: string, input = "") => tiup("dm", line, input);

async function tiup(kind: Kind, line: string, input = "") {
  const [stdout, stderr] = [new PassThrough(), new PassThrough()];
  const argv = line.split(" ").map((word) => (word === "FILE" ? file : word));
  const code = await runOperator(kind, argv, { world, env, stdin: new PassThrough().end(input), stdout, stderr, signal });
  return { code, stdout: String(stdout.read() ?? ""), stderr: String(stderr.read() ?? "") };
}

test.each([
  ["strat prod", 'did you mean "start"'],
  ["start", "too few arguments"],
  ["stop prod dm-worker -y", "too many arguments"],
  ["start prod -c 0", "--concurrency must be at least 1"],
  ["upgrade prod v9.0.0 --on-failure ignore", "rollback, resume"],
  ["start missing", "code=80301"],
  ["stop prod -y -R worker", "code=80304"],
  ["stop prod -y -N a.invalid", "code=80305"],
  ["stop prod -y --node=", "code=80306"],
  ["stop prod", "code=80303"],
  ["destroy prod -y --retain-node-data typo", "code=80305"],
  ["scale-in prod -y", "with -N"],
  ["scale-in prod -y -N a.invalid:8261", "code=80319"],
  ["scale-in prod -y -N a.invalid:8262", "code=80318"],
  ["patch prod FILE -y -R dm-master", "code=80322"],
  ["patch prod FILE -y -R dm-master,dm-worker", "one role"],
  ["deploy prod v8.5.0 FILE -y", "code=80302"],
  ["deploy twin v8.5.0 FILE -y", "in cluster prod"],
  ["deploy other v8.5.0 missing.yaml", "code=80308"],
  ["reload halfway -y", "code=80310"],
  ["rollback prod -y", "code=80311"],
  ["rollback prdo -y", "Did you mean `prod`?"],
  ["display kv", "It belongs to `tiup cluster`"],
  ["display fresh", "unfinished operation: deploy"],
  ["check prod", "add --cluster"],
])("`%s` is refused", async (line, message) => {
  expect(await dm(line)).toMatchObject({ code: 1, stderr: expect.stringContaining(message) });
});

test.each(["ssh-timeout", "wait-timeout", "status-timeout"])("a huge --%s still fits a timer", (name) => {
  expect(parseInvocation("dm", commandList, ["display", "prod", `--${name}=99999999`]).flags.number(name)).toBe(604_800);
});

test("list mentions an unfinished deployment", async () => {
  const { code, stderr } = await dm("list");
  expect([code, stderr.match(/resume \w+/g)]).toEqual([0, ["resume fresh"]]);
});

test("a failed start --init says that root has no password", async () => {
  expect(await tiup("cluster", "start kv --init")).toMatchObject({ code: 1, stderr: expect.stringContaining("has not set a password") });
});

test("a plain yes does not destroy a cluster", async () => {
  expect((await dm("destroy prod", "y\n")).stderr).toContain("code=80303");
});

test("a second change is refused and names the first, but a dry run works", async () => {
  await using _lock = await lockCluster(world, storage, "prod", "tiup dm upgrade prod");
  expect(JSON.parse((await dm("stop prod -y --format json")).stderr).error).toContain("tiup dm upgrade prod");
  expect(JSON.parse((await dm("destroy prod --dry-run --format json")).stdout).stages[0].title).toBe("Stop dm-worker");
});

test("piped input answers several prompts", async () => {
  const prompts = createPrompts(new PassThrough().end("pä ss\r\nYES\nlast"), new PassThrough(), false, signal);
  expect((await prompts.askSecret("")).reveal()).toBe("pä ss");
  await prompts.confirm("");
  expect([await prompts.ask(""), await prompts.ask("")]).toEqual(["last", null]);
});
