import type { Listener, Peer } from "@skein/base";
import type { Tool } from "../config/tool.ts";
import { type ClusterConfig, hostOf } from "../dcr/core/cluster-config.ts";
import { errors } from "../errors.ts";
import { admit, type Claim, type Demand, newKey } from "../link/handshake.ts";
import { answerCalls } from "../voting/css-connection.ts";
import type { CssNode } from "./css-node.ts";
import { cssErrors } from "./errors.ts";
import { type CssCalls, type CssRole, cssCallers, type MonitorInfo } from "./protocol.ts";

type Handlers = { readonly [Name in keyof CssCalls]: (...request: Parameters<CssCalls[Name]>) => Promise<ReturnType<CssCalls[Name]>> };

const monitorsMax = 10;
const listenMs = 5000;

export async function serveCss(tool: Tool, node: CssNode): Promise<Listener> {
  const { world } = tool;
  const { presence } = node;
  const { registry, endpoint } = presence;
  const monitors = new Map<number, MonitorInfo>();
  const key = newKey(world.random);
  await registry.writeCssKey(endpoint.seqno, key);
  let lastId = 0;
  return await world.network.listen({ host: hostOf(presence.state.config, "CSS", endpoint.seqno), port: node.port }, (stream, peer) => {
    let role: CssRole = "guest";
    const demandOf = async (claim: Claim): Promise<Demand | null> => {
      if (claim["role"] === "member") {
        role = "member";
        return { key, refusal: errors.notMember };
      }
      // The OGUID only tells clusters apart.
      if (claim["oguid"] !== presence.state.config.oguid) throw cssErrors.wrongOguid();
      if (claim["role"] === "operator" || (await isClusterHost(tool, presence.state.config, peer))) role = "operator";
      if (claim["role"] !== "operator") return null;
      const { salt, hash } = (await registry.settings()).password;
      return { key: hash, salt, refusal: cssErrors.wrongPassword };
    };
    admit(world, stream, demandOf, () => {
      const caller = { id: ++lastId, role, address: peer.address, connectedMs: world.clock.nowMs() };
      const handlers = handlersFor(node, monitors, caller);
      stream.once("close", () => monitors.delete(caller.id));
      answerCalls(world, stream, async ({ name, request }) => {
        if (typeof name !== "string" || !Object.hasOwn(handlers, name)) throw errors.syntax(String(name));
        if (!cssCallers[name as keyof Handlers].includes(role)) throw cssErrors.loginNeeded();
        return handlers[name as keyof Handlers](request as never);
      });
    });
  });
}

async function isClusterHost(tool: Tool, config: ClusterConfig, { isLocal, address }: Peer): Promise<boolean> {
  if (isLocal) return true;
  const hosts = new Set(config.groups.flatMap(({ endpoints }) => endpoints.flatMap(({ host }) => host || [])));
  return (await Promise.all([...hosts].map(tool.addressesOf))).flat().includes(address);
}

function handlersFor(node: CssNode, monitors: Map<number, MonitorInfo>, caller: Omit<MonitorInfo, "name">): Handlers {
  const { presence, journal, launcher, decisions } = node;
  return {
    ring: async () => {
      presence.alarm.ring();
      return null;
    },
    listen: async ({ heard }) => {
      await decisions.sleep(listenMs, heard);
      return decisions.rings;
    },
    register: async ({ name }) => {
      // Guests must not be able to take the places of those who can repair the cluster.
      const rivals = [...monitors.values()].filter(({ role }) => caller.role === "guest" || role !== "guest");
      if (rivals.length >= monitorsMax) throw cssErrors.tooManyMonitors();
      monitors.set(caller.id, { ...caller, name });
      return { seqno: presence.endpoint.seqno, name: presence.endpoint.name, lastNote: journal.lastId };
    },
    status: () => node.status(),
    diskProblems: async () => {
      const sets = presence.state.config.votingPath === "" ? [presence.registry.disks] : [presence.registry.disks, presence.voting];
      return (await Promise.all(sets.map((set) => set.problem()))).flatMap((problem) => problem?.text ?? []);
    },
    notes: ({ after }) => journal.after(after),
    monitors: async () => [...monitors.values()].sort((a, b) => Number(b.id === caller.id) - Number(a.id === caller.id)),
    order: async (order) => ({ resizeId: await node.order(order) }),
    autoRestart: async ({ type, isOn }) => {
      launcher.setAutoRestart(presence.state.config, type, isOn);
      // The next heartbeat carries the switch to the CSS that answers `show`.
      await node.status();
      return null;
    },
    startup: async ({ type }) => {
      await launcher.start(presence.state.config, type);
      return null;
    },
  };
}
