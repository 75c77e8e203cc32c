/** The life of a DM cluster on test hosts. Each figure is the wall time of one `tiup dm` process, with its packages already cached. */
import { cp, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { BenchCase, BenchContext, Benchmark, Contender } from "@skein/cli";
import { type TestMirror, testMirror } from "@skein/cli/testing";
import { checkoutFolder, serverErrors } from "@skein/servers";
import { openClusterStore } from "../packages/operator/src/run/cluster-store.ts";
import { parseScaleOut } from "../packages/operator/src/topology/parse.ts";
import { startTestHosts, type TestHosts } from "../tests/operator/hosts/test-hosts.ts";

const withDeadHosts = "display, 10 hosts dead";

const limits: NonNullable<BenchCase["limits"]> = {
  deploy: { must: 18, aim: 8 },
  start: { must: 4, aim: 3 },
  display: { must: 1 },
  [withDeadHosts]: { must: 3 },
  "scale-out": { must: 10, aim: 4 },
  "scale-in": { must: 8, aim: 4 },
  upgrade: { must: 24, aim: 12 },
  reload: { must: 15, aim: 8 },
  restart: { must: 20, aim: 6 },
  stop: { must: 6, aim: 3 },
  destroy: { must: 5, aim: 2 },
};

export const benchmark: Benchmark = {
  name: "operator",
  describe: "Seconds for each tiup dm command on 9 instances on 3 systemd hosts, compared with TiUP's recorded times; needs root.",
  async prepare(context) {
    await using opening = new AsyncDisposableStack();
    let hosts: TestHosts;
    try {
      hosts = opening.use(await startTestHosts(4));
    } catch (error) {
      if (!serverErrors.programMissing.is(error)) throw error;
      return {
        facts: {},
        cases: [caseOf({ missing: error.detail, run: () => Promise.reject(error) })],
        [Symbol.asyncDispose]: async () => {},
      };
    }
    context.say("building the mirror");
    const mirror = await testMirror();
    context.say("one unmeasured run fills the package cache");
    const run = () => lifeCycle(context, hosts, mirror);
    await run();
    const opened = opening.move();
    return {
      facts: {
        hosts: "containers on this machine, with their files in memory",
        "TiUP 1.16 with DM 7.5 on two shared cores, hosts on disk, s":
          "deploy 25, start 4.2, display 0.15, scale-out 14, scale-in 12, upgrade 34, reload 22, restart 56, stop 18, destroy 7",
      },
      cases: [caseOf({ run })],
      [Symbol.asyncDispose]: () => opened.disposeAsync(),
    };
  },
};

function caseOf(ours: Pick<Contender, "run" | "missing">): BenchCase {
  return {
    name: "3 masters, 3 workers, 3 monitoring servers",
    metrics: Object.keys(limits).map((name) => ({ name, unit: "s", better: "lower" })),
    contenders: [{ name: "skein", isOurs: true, ...ours }],
    limits,
    runsMax: 3,
  };
}

const servers = (addresses: readonly string[]) => addresses.map((host) => ({ host }));

async function lifeCycle({ world, signal }: BenchContext, hosts: TestHosts, mirror: TestMirror): Promise<Record<string, number>> {
  const { folder, addresses, keyFile } = hosts;
  const [three, first, spare] = [servers(addresses.slice(0, 3)), servers(addresses.slice(0, 1)), servers(addresses.slice(3))];
  const topology = {
    master_servers: three,
    worker_servers: three,
    monitoring_servers: first,
    grafana_servers: first,
    alertmanager_servers: first,
  };
  await writeFile(join(folder, "topology.yaml"), JSON.stringify(topology));
  await writeFile(join(folder, "scale.yaml"), JSON.stringify({ worker_servers: spare }));

  const seconds: Record<string, number> = {};
  const measure = async (name: string, words: readonly string[]) => {
    const options = { cwd: folder, env: { TIUP_HOME: folder, TIUP_MIRRORS: mirror.folder }, signal };
    const startMs = world.clock.monotonicMs();
    const { code, stdout, stderr } = await hosts.world.processes.run(join(checkoutFolder, "bin/tiup"), ["dm", ...words, "-y"], options);
    seconds[name] = (world.clock.monotonicMs() - startMs) / 1000;
    signal.throwIfAborted();
    if (code !== 0) throw new Error(`${name} failed:\n${stdout}${stderr}`);
    return stdout;
  };
  const dm = (command: string, ...words: string[]) => measure(command, [command, "bench", ...words]);
  await dm("deploy", mirror.versions[0], "topology.yaml", "-i", keyFile);
  await dm("start");
  await dm("scale-out", "scale.yaml", "-i", keyFile);
  await dm("scale-in", "-N", `${addresses[3]}:8262`);
  await dm("upgrade", mirror.versions[1]);
  await dm("reload");
  await dm("restart");
  requireNineUp(await dm("display"));
  requireNineUp(await withLargeCopy(hosts, (name) => measure(withDeadHosts, ["display", name])));
  await dm("stop");
  await dm("destroy");
  return seconds;
}

function requireNineUp(table: string): void {
  if (table.match(/ (Healthy|Free|Up)\b/g)?.length !== 9) throw new Error(`the cluster is not healthy:\n${table}`);
}

/** Metadata for 100 instances: the nine that run, and 91 workers on ten addresses where nothing answers. */
async function withLargeCopy({ world, folder }: TestHosts, use: (name: string) => Promise<string>): Promise<string> {
  const clusters = openClusterStore(world, "dm", join(folder, "storage/dm"));
  const { meta } = await clusters.load("bench");
  const workers = Array.from({ length: 91 }, (_, index) => ({ host: `203.0.113.${200 + (index % 10)}`, port: 10_000 + index }));
  const { merged } = parseScaleOut(meta.topology, JSON.stringify({ worker_servers: workers }), "dead hosts");
  await cp(clusters.folderOf("bench"), clusters.folderOf("large"), { recursive: true });
  await clusters.save("large", { ...meta, topology: merged });
  const table = await use("large");
  await clusters.remove("large");
  return table;
}
