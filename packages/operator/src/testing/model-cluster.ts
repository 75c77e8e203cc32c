/** Hosts and servers as a plan's steps and API calls affect them. A shell step is known by its description; its script is not run. */
import type { Simulation } from "@skein/sim";
import { hostErrors } from "../errors/host-errors.ts";
import { operationErrors } from "../errors/operation-errors.ts";
import type { MemberHttp, MemberRequest } from "../members/member-http.ts";
import { apiAddressOf } from "../members/readiness.ts";
import type { ShellStep } from "../plan/plan.ts";
import { isCoordinator, isStore, majorityOf } from "../plan/roles.ts";
import type { Instance } from "../topology/types.ts";

export const serving = {
  programs: "old",
  config: "old",
  unit: "enabled",
  isRunning: true,
  hasData: true,
  isMember: true,
  isEvicted: false,
  hasWorkFolder: false,
};
export type ServerState = typeof serving;
export const absent: ServerState = { ...serving, programs: "", config: "", unit: "", isRunning: false, hasData: false, isMember: false };

interface Server extends Instance {
  state: ServerState;
  readyFromMs: number;
  /** Its record as a tombstone has been deleted. */
  isForgotten?: boolean;
}

const replicasMax = 3;

/** The first match applies. A text is the reason why the step fails. */
const effects: readonly [RegExp, (state: ServerState) => Partial<ServerState> | string][] = [
  [/^(create|delete) \S+\.change-/, () => ({ hasWorkFolder: false })],
  [/^keep a copy/, () => ({ hasWorkFolder: true })],
  [/^(unpack .*\.change-|create |check the configuration|log in|reload |restart |copy the old)| if empty$/, () => ({})],
  [/^unpack /, () => ({ programs: "new" })],
  [/^write \S+\.service$/, ({ unit }) => ({ unit: unit || "disabled" })],
  [/^write .*conf\//, () => ({ config: "new" })],
  [/^write /, () => ({})],
  [/^enable /, ({ unit }) => (unit ? { unit: "enabled" } : "no such unit")],
  [/^disable /, ({ unit }) => ({ unit: unit && "disabled" })],
  [/^start /, ({ unit, programs, config }) => (unit && programs && config ? { isRunning: true } : "not installed")],
  [/^stop .* and switch/, ({ hasWorkFolder }) => (hasWorkFolder ? { isRunning: false, programs: "new" } : "not prepared")],
  [/^stop /, () => ({ isRunning: false })],
  [
    /^restore /,
    ({ programs, config, hasWorkFolder }) =>
      hasWorkFolder && [programs, config].includes("new") ? { isRunning: false, programs: "old", config: "old" } : {},
  ],
  [/^remove /, () => ({ isRunning: false, unit: "" })],
  [/^(empty |delete \S+\/data\/\*)/, ({ isRunning }) => (isRunning ? "still running" : { hasData: false })],
  [/^delete /, ({ isRunning }) => (isRunning ? "still running" : { programs: "", config: "", hasData: false })],
];

export class ModelCluster implements MemberHttp {
  readonly servers: Server[];
  /** `host key` for each authorized key. */
  readonly keys = new Set<string>();
  readonly deadHosts = new Set<string>();
  /** Stops that clients would have noticed. */
  readonly outages: string[] = [];
  readonly #simulation: Simulation;
  #leader: Server | undefined;

  constructor(simulation: Simulation, instances: readonly Instance[], stateOf: (instance: Instance) => ServerState) {
    this.#simulation = simulation;
    this.servers = instances.map((instance) => ({ ...instance, state: { ...stateOf(instance) }, readyFromMs: 0 }));
    for (const { host, state } of this.servers) if (state.programs !== "") this.keys.add(`${host} first-key`);
  }

  up(): Server[] {
    const { nowMs } = this.#simulation.clock;
    return this.servers.filter(({ host, state, readyFromMs }) => state.isRunning && readyFromMs <= nowMs && !this.deadHosts.has(host));
  }

  run(host: string, { about, script }: ShellStep): void {
    const key = `${host} ${/\w+-key/.exec(script)?.[0]}`;
    if (about.startsWith("authorize")) this.keys.add(key);
    else if (about.startsWith("revoke")) this.keys.delete(key);
    else this.#affectServers(host, about);
  }

  async ask<T>(addresses: readonly string[], request: MemberRequest, decode: (text: string) => T): Promise<T> {
    const asked = this.up().find((server) => addresses.includes(apiAddressOf(server)));
    const needsLeader = request.path.includes("/api") && request.method !== "PUT";
    if (asked === undefined || (needsLeader && this.#elect() === undefined)) throw hostErrors.memberUnreachable([addresses.join()]);
    try {
      if (request.path === "/metrics") return decode(`tikv_raftstore_region_count{type="leader"} ${asked.state.isEvicted ? 0 : 1}`);
      if (request.method !== undefined) this.#change(asked, request);
      return decode(JSON.stringify(this.#status()));
    } catch (error) {
      throw hostErrors.memberRefused([apiAddressOf(asked), `${request.method ?? "GET"} ${request.path}`], error);
    }
  }

  #affectServers(host: string, about: string): void {
    const effect = effects.find(([pattern]) => pattern.test(about))?.[1];
    if (effect === undefined) throw new Error(`the model does not know the step "${about}"`);
    for (const server of this.servers.filter((each) => each.host === host && about.includes(each.role))) {
      const change = effect(server.state);
      if (typeof change === "string") throw operationErrors.stepFailed([about, change]);
      if (change.isRunning === true && !server.state.isRunning) this.#start(server);
      if (change.isRunning === false && server.state.isRunning) this.#stop(server);
      Object.assign(server.state, change);
    }
  }

  #start(server: Server): void {
    const { clock, random } = this.#simulation;
    server.readyFromMs = clock.nowMs + random.between(50, 400);
    if (isCoordinator(server) && server.state.hasData && !server.state.isMember) this.outages.push(`${server.id} returned with old data`);
    Object.assign(server.state, { hasData: true, isMember: true });
  }

  #stop(server: Server): void {
    const { id, state } = server;
    const leader = this.#elect();
    const leadsRegions = isStore(server) && this.up().includes(server) && state.isMember && !state.isEvicted;
    if (leader === server || leadsRegions) this.outages.push(`${id} was stopped while it led`);
    state.isRunning = false;
    if (server.role === "dm-master") state.isEvicted = false;
    if (leader !== undefined && this.#elect() === undefined) this.outages.push(`stopping ${id} cost the majority`);
  }

  #elect(resigned?: Server): Server | undefined {
    const voters = this.servers.filter((server) => isCoordinator(server) && server.state.isMember);
    const present = this.up().filter((server) => voters.includes(server));
    const candidates = present.length < majorityOf(voters.length) ? [] : present.filter((one) => !one.state.isEvicted && one !== resigned);
    this.#leader = candidates.find((one) => one === this.#leader) ?? candidates[0];
    return this.#leader;
  }

  /** A store's id is its index. */
  #change(asked: Server, { method, path, body }: MemberRequest): void {
    const storeId = (body as { store_id?: number } | undefined)?.store_id ?? Number(/\d+$/.exec(path)?.[0]);
    const named = path.includes("/members/") ? this.servers.find(({ name }) => path.endsWith(`/${name}`)) : this.servers[storeId];
    if (method === "PUT") asked.state.isEvicted = path.endsWith("/EvictLeaderOp");
    else if (path.endsWith("/resign")) this.#elect(this.#leader);
    else if (named && path.includes("/schedulers")) named.state.isEvicted = method === "POST";
    else if (path.endsWith("/remove-tombstone")) for (const server of this.servers) server.isForgotten = !server.state.isMember;
    else if (named?.state.isMember) this.#remove(named);
  }

  #remove(server: Server): void {
    if (server.role === "dm-worker" && this.up().includes(server)) throw new Error(`${server.id} is still online`);
    const others = this.servers.filter((other) => other !== server && isStore(other) && other.state.isMember);
    if (isStore(server) && others.length < replicasMax) throw new Error(`too few stores would remain without ${server.id}`);
    server.state.isMember = false;
  }

  /** Has the fields of every response that the operator reads. */
  #status(): object {
    const name = this.#elect()?.name;
    const workers = this.servers
      .filter(({ role, state }) => role === "dm-worker" && state.isMember)
      .map((server) => ({ name: server.name, stage: this.up().includes(server) ? "free" : "offline" }));
    const stores = this.servers.flatMap((server, id) =>
      isStore(server) && !server.isForgotten
        ? { store: { id, address: server.id, state_name: server.state.isMember ? "Up" : "Tombstone" }, status: { region_count: 1 } }
        : [],
    );
    return { result: true, members: [{ leader: { name } }, { worker: { workers } }], name, stores, count: 0, "max-replicas": replicasMax };
  }
}
