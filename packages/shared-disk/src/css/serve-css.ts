import type { Listener } from "@skein/base";
import type { Tool } from "../config/tool.ts";
import { hostOf } from "../dcr/core/cluster-config.ts";
import { errors } from "../errors.ts";
import { answerCalls } from "../voting/css-connection.ts";
import type { CssNode } from "./css-node.ts";
import { cssErrors } from "./errors.ts";
import type { CssCalls, MonitorInfo } from "./protocol.ts";

type Handlers = { readonly [Name in keyof CssCalls]: (...request: Parameters<CssCalls[Name]>) => Promise<ReturnType<CssCalls[Name]>> };

const monitorsMax = 10;
const listenMs = 5000;

export function serveCss(tool: Tool, node: CssNode): Promise<Listener> {
  const { state, endpoint } = node.presence;
  const monitors = new Map<number, MonitorInfo>();
  let lastId = 0;
  return tool.world.network.listen({ host: hostOf(state.config, "CSS", endpoint.seqno), port: node.port }, (stream, peer) => {
    const caller = { id: ++lastId, address: peer.address, connectedMs: tool.world.clock.nowMs() };
    const handlers = handlersFor(node, monitors, caller);
    stream.once("close", () => monitors.delete(caller.id));
    answerCalls(tool.world, stream, async ({ oguid, name, request }) => {
      if (oguid !== state.config.oguid) throw cssErrors.wrongOguid();
      if (typeof name !== "string" || !Object.hasOwn(handlers, name)) throw errors.syntax(String(name));
      return handlers[name as keyof Handlers](request as never);
    });
  });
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
      if (monitors.size >= monitorsMax) throw cssErrors.tooManyMonitors();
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
