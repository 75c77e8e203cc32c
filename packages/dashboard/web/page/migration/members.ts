import type { Content } from "../dom.ts";
import { badge, card, table } from "../widgets.ts";
import { api } from "./api.ts";

interface Members<T> {
  readonly data: readonly ({ readonly name: string; readonly addr: string } & T)[];
}

export async function loadMembers(): Promise<Content> {
  const [masters, workers] = await Promise.all([
    api<Members<{ alive: boolean; leader: boolean }>>("GET", "/cluster/masters"),
    api<Members<{ bound_stage: string; bound_source_name: string }>>("GET", "/cluster/workers"),
  ]);
  const workerRows = workers.data.map(({ name, addr, bound_stage: stage, bound_source_name: source }) => [
    name,
    addr,
    badge(stage === "offline" ? "bad" : "good", stage),
    source || "none",
  ]);
  const masterRows = masters.data.map(({ name, addr, alive, leader }) => [
    name,
    addr,
    alive ? badge("good", leader ? "leader" : "follower") : badge("bad", "down"),
  ]);
  return [
    card("Workers", null, table(["Name", "Address", "State", "Source"], workerRows, `None. Start one: dm-worker --join ${location.host}`)),
    card("Masters", null, table(["Name", "Peer address", "State"], masterRows)),
  ];
}
