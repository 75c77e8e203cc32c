/** `./skein playground`: a region store of real processes to play with, and `ctl` to inject faults from a second terminal. */
import { join, resolve } from "node:path";
import { TaskGroup, type World } from "@skein/base";
import { logEnd, makePrivateFolder } from "@skein/servers";
import { nodesMax } from "@skein/shared-disk";
import { type Command, type CommandContext, UsageError } from "../command.ts";
import { createScreen, type Screen } from "../demo/screen.ts";
import { numberFlag, parseFlags } from "../flags.ts";
import { asTyped } from "../release.ts";
import { Centres, centreVerbs } from "./centres.ts";
import { askControl, type ControlAnswer, ctlLine, readControl, serveOrders } from "./control.ts";
import { whyEnded } from "./core/log-lines.ts";
import { parseSaved, planAgain, type SavedPlayground, savedText } from "./core/saved.ts";
import {
  labelText,
  locationLabels,
  parseLabels,
  planTopology,
  sqlServersMax,
  storesMax,
  type Topology,
  TopologyError,
} from "./core/topology.ts";
import { renderTable } from "./core/view.ts";
import { runDrill } from "./drill.ts";
import type { NetworkKind } from "./network.ts";
import { type RegionCluster, startRegionCluster } from "./region-cluster.ts";
import { playSharedDisk, sharedDiskVerbs } from "./shared-disk.ts";
import { twoCentresTopology } from "./two-centres.ts";
import { type Watcher, watchCluster } from "./watcher.ts";

/** The subcommands of `ctl`. */
const verbs: readonly string[] = [
  "status",
  "kill",
  "restart",
  "pause",
  "resume",
  "partition",
  "heal",
  "add-store",
  ...centreVerbs,
  ...sharedDiskVerbs,
  "stop",
];
const lookMs = 1_000;
/** Without a terminal, the table is printed once per this many polls. */
const looksPerPrint = 10;
/** How long `ctl` waits for an answer without saying so. */
const quietMs = 5_000;

export const playgroundCommand: Command = {
  name: "playground",
  parse: async (context) => {
    if (context.args[0] === "ctl") return () => control(context, context.args.slice(1));
    const order = context.args.find((word) => word.startsWith("--") && verbs.includes(word.slice(2).split("=", 1)[0] ?? ""));
    if (order !== undefined)
      throw new UsageError(`${order} is for a running playground: ${asTyped("skein")} playground ctl ${context.args.join(" ")}`);
    const { values, positionals } = parseFlags(context.args, {
      pd: { type: "string" },
      stores: { type: "string" },
      sql: { type: "string" },
      zones: { type: "string" },
      labels: { type: "string", multiple: true },
      network: { type: "string", default: "auto" },
      "two-centres": { type: "boolean", default: false },
      drill: { type: "boolean", default: false },
      "shared-disk": { type: "boolean", default: false },
      nodes: { type: "string" },
      mirrored: { type: "boolean" },
      data: { type: "string" },
      name: { type: "string", default: "default" },
    });
    if (positionals.length > 0) throw new UsageError(`${positionals.join(" ")}: only "ctl" takes arguments`);
    if (!/^[\w-]{1,40}$/.test(values.name)) throw new UsageError("--name may contain only letters, digits, - and _");
    const sharedDisk = values["shared-disk"] ? sharedDiskLayout(context.args, values) : null;
    if (sharedDisk === null && (values.nodes ?? values.mirrored) !== undefined)
      throw new UsageError("--nodes and --mirrored need --shared-disk");
    const network = networkKind(values.network);
    const hasCentres = values["two-centres"];
    if (values.drill && !hasCentres) throw new UsageError("--drill needs --two-centres");
    if (values.drill && values.sql !== undefined) throw new UsageError("--drill does not use SQL: leave out --sql");
    const clash = (["pd", "stores", "zones", "labels", "data"] as const).find((flag) => values[flag] !== undefined);
    if (hasCentres && clash !== undefined) throw new UsageError(`--two-centres starts a fixed, temporary cluster: leave out --${clash}`);
    if (values.drill) return () => inTemporaryFolder(context.world, (folder) => runDrill(context, folder, network));
    const flags = {
      ...(values.pd === undefined ? {} : { pds: numberFlag("pd", values.pd, { byDefault: 1, min: 1, max: 3 }) }),
      ...(values.stores === undefined ? {} : { stores: numberFlag("stores", values.stores, { byDefault: 3, min: 1, max: storesMax }) }),
      ...(values.zones === undefined ? {} : { zones: values.zones }),
      labels: values.labels ?? [],
    };
    if (values.data === "") throw new UsageError("--data needs a folder name");
    const { world, io } = context;
    const data = values.data === undefined ? null : resolve(values.data);
    const saved = data === null ? null : await readSaved(world, data);
    const sqlServers = numberFlag("sql", values.sql, { byDefault: saved?.sqlServers ?? 0, min: 0, max: sqlServersMax });
    const topology = hasCentres
      ? twoCentresTopology(3)
      : asUsage(() => (saved === null ? planTopology({ pds: 1, ...flags }) : planAgain(saved.topology, flags)));
    return async () => {
      if ((await readControl(world, values.name)) !== null) {
        io.err(
          `skein: a playground named ${values.name} is already running; choose another --name, or stop it: ${ctlLine(values.name)} stop`,
        );
        return 1;
      }
      if (sharedDisk !== null)
        return await inTemporaryFolder(world, (folder) => playSharedDisk(context, { ...sharedDisk, name: values.name, folder }));
      if (data !== null) {
        await world.disk.makeFolder(data);
        return await play(context, { topology, network, name: values.name, folder: data, saved, hasCentres, sqlServers });
      }
      return await inTemporaryFolder(world, (folder) =>
        play(context, { topology, network, name: values.name, folder, saved: null, hasCentres, sqlServers }),
      );
    };
  },
};

function sharedDiskLayout(args: readonly string[], values: { readonly nodes?: string; readonly mirrored?: boolean }) {
  const clash = args.find((word) => /^--(?!(shared-disk|nodes|mirrored|name)\b)/.test(word));
  if (clash !== undefined) throw new UsageError(`--shared-disk takes only --nodes, --mirrored and --name: leave out ${clash}`);
  return { nodes: numberFlag("nodes", values.nodes, { byDefault: 2, min: 1, max: nodesMax }), isMirrored: values.mirrored === true };
}

async function inTemporaryFolder(world: World, run: (folder: string) => Promise<number>): Promise<number> {
  const folder = await makePrivateFolder(world, "playground");
  try {
    return await run(folder);
  } finally {
    await world.disk.remove(folder, { recursive: true });
  }
}

function networkKind(text: string): NetworkKind {
  if (text === "auto" || text === "loopback" || text === "namespaces") return text;
  throw new UsageError(`--network must be auto, loopback or namespaces, not ${text}`);
}

function asUsage<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw error instanceof TopologyError ? new UsageError(error.message) : error;
  }
}

const savedFile = (folder: string) => join(folder, "playground.json");

async function readSaved(world: World, folder: string): Promise<SavedPlayground | null> {
  const path = savedFile(folder);
  if ((await world.disk.stat(path)) === null) return null;
  const saved = parseSaved(Buffer.from(await world.disk.readFile(path, { limitBytes: 1024 * 1024 })).toString("utf8"));
  if (saved === null) throw new Error(`${path} is not a valid playground file; choose another folder, or remove this one`);
  return saved;
}

interface PlayOptions {
  readonly hasCentres: boolean;
  readonly sqlServers: number;
  readonly topology: Topology;
  readonly network: NetworkKind;
  readonly name: string;
  readonly folder: string;
  /** The folder's saved state, if it was used before. */
  readonly saved: SavedPlayground | null;
}

async function play(
  context: CommandContext,
  { topology, network, name, folder, saved, hasCentres, sqlServers }: PlayOptions,
): Promise<number> {
  const { world, io } = context;
  const screen = createScreen(io);
  await using orders = await serveOrders(world, name, context.signal);
  const { signal } = orders;
  screen.say(
    `starting ${topology.pds.length} pd-server${topology.pds.length > 1 ? "s" : ""} and ${topology.stores.length} tikv-server${topology.stores.length > 1 ? "s" : ""}`,
  );
  const places = locationLabels(topology);
  const wasOnLoopback = saved !== null && saved.addresses.subnet === null;
  await using cluster = await startRegionCluster(world, folder, {
    topology,
    network: network === "auto" && wasOnLoopback ? "loopback" : network,
    signal,
    ...(saved === null ? {} : { addresses: saved.addresses }),
    ...(places.length === 0 ? {} : { pdConfig: `[replication]\nlocation-labels = ${JSON.stringify(places)}\n` }),
  });
  const save = async () => {
    const stores = cluster.stores.map(({ name: store, labels }) => ({ name: store, labels }));
    await world.disk.writeFileAtomic(
      savedFile(folder),
      savedText({ topology: { pds: topology.pds, stores }, sqlServers, addresses: cluster.addresses }),
    );
  };
  await save();
  await using centres = hasCentres ? new Centres(world, cluster, signal, (line) => screen.say(line)) : null;
  await using watcher = watchCluster(world, cluster, centres === null ? undefined : () => centres.describe());
  const ctl = ctlLine(name);
  await cluster.untilReady(signal);
  await centres?.start();
  while (cluster.sqlServers.length < sqlServers) await cluster.addSqlServer();
  await save();
  orders.accept((words) => obey(words, { centres, cluster, watcher, screen, save }));
  screen.say(`ready: --pd ${cluster.pdEndpoints.join(",")} for clients; logs in ${folder}`);
  for (const { address } of cluster.sqlServers) screen.say(`connect: mysql -h ${address.replace(":", " -P ")} -u root test`);
  if (sqlServers === 0) screen.say("for a MySQL-compatible server on top, start it with --sql 1");
  screen.say(`inspect it: ${asTyped("pd-ctl")} -u http://${cluster.pdEndpoints[0]} store`);
  if (cluster.network.whyNoPartition !== null) screen.say(`${ctl} partition is not available: ${cluster.network.whyNoPartition}`);
  screen.say(
    `control it from a second terminal: ${ctl} ${hasCentres ? "cut | heal | kill east | promote west | rejoin east" : "kill store-1"}`,
  );
  await using group = new TaskGroup(signal);
  group.spawn((running) => show(context, cluster, watcher, screen, running));
  await group.join().catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
  screen.clear();
  io.out("stopping all processes");
  return 0;
}

async function show(
  { world, io }: CommandContext,
  cluster: RegionCluster,
  watcher: Watcher,
  screen: Screen,
  signal: AbortSignal,
): Promise<void> {
  const ended = new Set<string>();
  for (let look = 0; ; look++) {
    const view = await watcher.look();
    for (const each of cluster.processes) {
      if (!each.hasEndedByItself) ended.delete(each.name);
      else if (!ended.has(each.name)) {
        ended.add(each.name);
        const why = whyEnded(await logEnd(world, each.logFile));
        screen.say(`${each.name} exited unexpectedly (log: ${each.logFile})${why === null ? "" : `: ${why}`}`);
      }
    }
    if (io.isTerminal) screen.draw(renderTable(view, io.columns));
    else if (look % looksPerPrint === 0) for (const line of renderTable(view)) io.out(line);
    await world.clock.sleep(lookMs, signal);
  }
}

interface Orders {
  readonly centres: Centres | null;
  readonly cluster: RegionCluster;
  readonly watcher: Watcher;
  readonly screen: Screen;
  /** Saves the topology for the next run on this folder. */
  readonly save: () => Promise<void>;
}

/** Runs one `ctl` command and returns the lines for the other terminal to print. */
async function obey(words: readonly string[], { centres, cluster, watcher, screen, save }: Orders): Promise<readonly string[]> {
  const [verb = "", ...rest] = words;
  const names = rest.flatMap((word) => word.split(",")).filter((word) => word !== "");
  const one = () => {
    if (names.length !== 1) throw new UsageError(`${verb} takes one name, such as store-1`);
    return cluster.find(names[0] ?? "");
  };
  const done = (text: string) => {
    screen.say(text);
    return [text];
  };
  if (centres?.accepts(verb, names)) return await centres.obey(verb, names);
  if (centreVerbs.includes(verb)) throw new UsageError(`${verb} needs a playground that was started with --two-centres`);
  if (sharedDiskVerbs.includes(verb)) throw new UsageError(`${verb} needs a playground that was started with --shared-disk`);
  switch (verb) {
    case "status":
      return renderTable(await watcher.look());
    case "kill": {
      const each = one();
      if (each.state === "dead") return [`${each.name} is already down`];
      await each.kill("SIGKILL");
      return done(`${each.name} was killed (kill -9)`);
    }
    case "restart": {
      const each = one();
      await each.kill("SIGTERM");
      await each.start();
      return done(`${each.name} was restarted`);
    }
    case "pause":
    case "resume": {
      const each = one();
      if (each.state === "dead") throw new UsageError(`${each.name} is not running; restart it first`);
      await each.kill(verb === "pause" ? "SIGSTOP" : "SIGCONT");
      return done(`${each.name} was ${verb === "pause" ? "stopped (SIGSTOP)" : "continued (SIGCONT)"}`);
    }
    case "partition": {
      const last = cluster.stores.findLast(({ state }) => state === "runs");
      const cut = names.length > 0 ? [...new Set(names)] : last === undefined ? [] : [last.name];
      if (cut.length === 0) throw new UsageError("no store is running; name the processes to cut off");
      for (const name of cut) cluster.find(name);
      await cluster.network.partition(cut);
      return done(`${cut.join(", ")} ${cut.length > 1 ? "are" : "is"} cut off`);
    }
    case "heal":
      await cluster.network.heal();
      return done("the network is healed");
    case "add-store": {
      if (cluster.stores.length >= storesMax) throw new UsageError(`a playground can have at most ${storesMax} stores`);
      const labels = asUsage(() => parseLabels(names.join(",")));
      const { name, address } = await cluster.addStore(labels);
      await save();
      return done(`${name} was added at ${address}${labels.size === 0 ? "" : ` with ${labelText(labels)}`}`);
    }
    default:
      throw new UsageError(`unknown command ${verb}; choose from: ${verbs.join(", ")}`);
  }
}

async function control({ world, io, signal }: CommandContext, args: readonly string[]): Promise<number> {
  const plain = args.flatMap((word) => {
    const [, verb = "", value] = /^--([a-z-]+)(?:=(.*))?$/s.exec(word) ?? [];
    if (!verbs.includes(verb)) return [word];
    return value === undefined ? [verb] : [verb, value];
  });
  const { values, positionals } = parseFlags(plain, { name: { type: "string", default: "default" } });
  if (positionals.length === 0) throw new UsageError(`ctl takes a command: ${verbs.join(", ")}`);
  const notice = world.clock.timer(quietMs, () => {
    if (io.isTerminal) io.err("still working; the playground's terminal shows the progress");
  });
  let answer: ControlAnswer | null;
  try {
    answer = await askControl(world, values.name, positionals, signal);
  } catch (error) {
    if (!signal.aborted) throw error;
    io.err("skein: interrupted. The playground keeps running, and finishes the command if it has received it");
    return 130;
  } finally {
    notice.cancel();
  }
  if (answer === null) {
    io.err(`skein: no playground is running under the name "${values.name}"; check --name, or start one: ${asTyped("skein")} playground`);
    return 1;
  }
  for (const line of answer.lines) {
    if (answer.ok) io.out(line);
    else io.err(`skein: ${line}`);
  }
  return answer.ok ? 0 : 1;
}
