/** `./skein playground --shared-disk`: a shared-disk cluster with a writer on every node. */
import { type GroupType, groupTypes, Ledger, type LocalCluster, type LocalNode, nodesMax, startLocalCluster } from "@skein/shared-disk";
import { type CommandContext, UsageError } from "../command.ts";
import { createScreen, type Screen } from "../demo/screen.ts";
import { asTyped } from "../release.ts";
import { ctlLine, serveOrders } from "./control.ts";

export const sharedDiskVerbs: readonly string[] = ["add-node", "remove-node", "monitor", "check"];

export interface SharedDiskOptions {
  readonly name: string;
  readonly folder: string;
  readonly nodes: number;
  readonly isMirrored: boolean;
}

interface Playground {
  readonly cluster: LocalCluster;
  readonly ledger: Ledger;
}

interface Server {
  readonly node: LocalNode;
  readonly type: GroupType;
  readonly name: string;
}

const lookMs = 1000;
const looksPerPrint = 10;
const namePrefixes: Readonly<Record<GroupType, string>> = { CSS: "CSS", ASM: "ASM", DB: "DSC" };
const signals = { kill: "SIGKILL", pause: "SIGSTOP", resume: "SIGCONT" } as const;

export async function playSharedDisk(context: CommandContext, { name, ...layout }: SharedDiskOptions): Promise<number> {
  const { world, io } = context;
  const screen = createScreen(io);
  await using orders = await serveOrders(world, name, context.signal);
  const { signal } = orders;
  screen.say(`formatting the disks and starting dmcss, dmasmsvr and dmserver on ${layout.nodes} nodes`);
  try {
    await using cluster = await startLocalCluster(world, { ...layout, signal, diskCheckSeconds: 5 });
    await using ledger = await Ledger.create(world.clock, cluster.node(0));
    for (const node of cluster.nodes) ledger.addWriter(node);
    orders.accept((words) => obey({ cluster, ledger }, words));
    introduce(screen, cluster.node(0), { name, ...layout });
    for (let look = 0; ; look++) {
      const table = statusTable({ cluster, ledger });
      if (io.isTerminal) screen.draw(table);
      else if (look % looksPerPrint === 0) io.out(table.join("\n"));
      await world.clock.sleep(lookMs, signal);
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  screen.say("stopped all processes");
  return 0;
}

function introduce(screen: Screen, { endpoint: { host, port, user, password } }: LocalNode, { name, folder }: SharedDiskOptions): void {
  screen.say(`ready: disks, configuration files and logs are in ${folder}`);
  screen.say(`connect: ${asTyped("disql")} ${user}/${password.reveal()}@${host}:${port}`);
  screen.say(`     or: mysql -h ${host} -P ${port} -u ${user} -p test`);
  screen.say("the password was generated and is in no file");
  screen.say(`control it from a second terminal: ${ctlLine(name)} add-node | kill DSC1 | monitor why | restart DSC1 | check`);
  screen.say("the tools call node N 10.0.2.(101+N), as its files do; where they say to start a server, use ctl restart");
}

function statusTable({ cluster, ledger }: Playground): string[] {
  const rows = cluster.nodes.map(({ seqno, endpoint, servers }) => {
    const { commits = 0, failures = 0, slowestMs = 0 } = ledger.figures.get(seqno) ?? {};
    const states = groupTypes.map((type) => servers[type]?.state ?? "-");
    return [seqno, `${endpoint.host}:${endpoint.port}`, ...states, commits, failures, `${Math.round(slowestMs)} ms`].map(String);
  });
  const padded = (cell: string, column: number) => cell.padEnd([6, 22][column] ?? 9);
  const header = ["node", "address", "CSS", "ASM", "DSC", "commits", "failed", "slowest"];
  return [header, ...rows].map((cells) => cells.map(padded).join("").trimEnd());
}

async function obey(playground: Playground, [verb = "", ...words]: readonly string[]): Promise<string[]> {
  const { cluster } = playground;
  const argument = words.join(" ");
  switch (verb) {
    case "status":
      return statusTable(playground);
    case "kill":
    case "pause":
    case "resume": {
      const { node, type, name } = findServer(cluster, argument);
      if (node.servers[type]?.state === "ended") throw new UsageError(`${name} is not running; restart it first`);
      await node.servers[type]?.kill(signals[verb]);
      return [`${name} was sent ${signals[verb]}`];
    }
    case "restart":
      return [await restart(cluster, argument)];
    case "add-node":
      return [await addNode(playground)];
    case "remove-node":
      if (!/^\d$/.test(argument)) throw new UsageError("remove-node takes the number of a node");
      await cluster.removeNode(Number(argument));
      return [`node ${argument} was removed`];
    case "monitor":
      return (await cluster.monitor(argument || "show")).trimEnd().split("\n");
    case "check":
      return [await check(playground)];
    default:
      throw new UsageError(
        `unknown command ${verb}; choose from: status, kill, restart, pause, resume, ${sharedDiskVerbs.join(", ")}, stop`,
      );
  }
}

function serversOf(cluster: LocalCluster): Server[] {
  return cluster.nodes.flatMap((node) => groupTypes.map((type) => ({ node, type, name: `${namePrefixes[type]}${node.seqno}` })));
}

function findServer(cluster: LocalCluster, wanted: string): Server {
  const servers = serversOf(cluster);
  const found = servers.find(({ name }) => name === wanted.toUpperCase());
  if (found === undefined) throw new UsageError(`name one of these servers: ${servers.map(({ name }) => name).join(", ")}`);
  return found;
}

/** A server's death takes those above it along, so this starts whatever the node lacks. */
async function restart(cluster: LocalCluster, wanted: string): Promise<string> {
  const { node, type } = findServer(cluster, wanted);
  for (const each of groupTypes.slice(groupTypes.indexOf(type)).toReversed())
    await node.servers[each]?.kill(each === type && each === "DB" && node.servers.DB?.state === "running" ? "SIGTERM" : "SIGKILL");
  const started = groupTypes.filter((each) => (node.servers[each]?.state ?? "ended") === "ended");
  for (const each of started) await node.start(each);
  return `node ${node.seqno} has rejoined; started ${started.map((each) => `${namePrefixes[each]}${node.seqno}`).join(", ")}`;
}

async function addNode({ cluster, ledger }: Playground): Promise<string> {
  if (cluster.nodes.length === nodesMax) throw new UsageError(`a cluster has at most ${nodesMax} nodes`);
  const down = serversOf(cluster).find(({ node, type }) => node.servers[type]?.state !== "running");
  if (down !== undefined) throw new UsageError(`${down.name} is not running; restart or resume it before you add a node`);
  const node = await cluster.addNode();
  ledger.addWriter(node);
  return `node ${node.seqno} was added at ${node.endpoint.host}:${node.endpoint.port}`;
}

async function check({ cluster, ledger }: Playground): Promise<string> {
  const { acknowledged, lost, totalOffBy } = await ledger.check(cluster.servingNode);
  if (lost !== 0 || totalOffBy !== 0) throw new Error(`${lost} of ${acknowledged} commits are lost, and the total is off by ${totalOffBy}`);
  return `all ${acknowledged} acknowledged commits are there, and the total matches`;
}
