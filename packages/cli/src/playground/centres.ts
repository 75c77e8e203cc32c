/** The controls of a playground in two centres. They run the same pd-ctl commands as an operator would. */
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { World } from "@skein/base";
import type { DrStatus } from "@skein/placement";
import { checkoutFolder } from "@skein/servers";
import { UsageError } from "../command.ts";
import { httpCall } from "./http-call.ts";
import { Ledger } from "./ledger.ts";
import type { RegionCluster, RegionProcess } from "./region-cluster.ts";
import { enableDrAutoSync, untilDrState } from "./two-centres.ts";

export const centreVerbs: readonly string[] = ["cut", "promote", "rejoin", "demote"];

type Centre = "east" | "west";
const isCentre = (name: string | undefined): name is Centre => name === "east" || name === "west";
const opposite = (centre: Centre): Centre => (centre === "east" ? "west" : "east");
const waitSMax = 180;

export class Centres implements AsyncDisposable {
  readonly ledger: Ledger;
  readonly #world: World;
  readonly #cluster: RegionCluster;
  readonly #signal: AbortSignal;
  readonly #say: (line: string) => void;

  constructor(world: World, cluster: RegionCluster, signal: AbortSignal, say: (line: string) => void) {
    this.#world = world;
    this.#cluster = cluster;
    this.#signal = signal;
    this.#say = say;
    this.ledger = new Ledger(world, cluster.pdEndpoints, signal);
  }

  /** Resolves in `sync`, with the writers running. */
  async start(): Promise<void> {
    await enableDrAutoSync(this.#cluster, "10s");
    await this.#until("the replicas to move", async () => (await this.#ask("regions/replicated?startKey=&endKey=")) === "REPLICATED");
    await untilDrState(this.#world, this.#cluster, "sync", this.#signal);
    await this.ledger.start();
  }

  async describe(): Promise<string> {
    const status = await this.#ask<DrStatus>("dr/status");
    const writes = `${this.ledger.acknowledged} writes acknowledged`;
    if (status === null) return `no placement driver leader · ${writes}`;
    if (status.state === "majority") return `majority (DR Auto-Sync is off) · ${writes}`;
    return `${status.state} · primary ${status.primary} · ${status.dr} lacks ${status.recovery_point.entries} entries · ${writes}`;
  }

  accepts(verb: string, names: readonly string[]): boolean {
    return centreVerbs.includes(verb) || (["kill", "restart"].includes(verb) && isCentre(names[0]));
  }

  async obey(verb: string, names: readonly string[]): Promise<readonly string[]> {
    if (verb === "cut") {
      await this.#cutOff("west");
      return this.#report("the link between east and west is cut; clients are in east");
    }
    const [centre] = names;
    if (!isCentre(centre) || names.length > 1) throw new UsageError(`${verb} takes one centre: east or west`);
    if (verb === "kill") return await this.kill(centre);
    if (verb === "restart") return await this.restart(centre);
    if (verb === "rejoin") await this.rebuild(centre);
    const lines = await this.dr(verb, centre);
    const { acknowledged, missing } = await this.ledger.check();
    return [...lines, ...this.#report(`${missing} of ${acknowledged} acknowledged writes are missing`)];
  }

  async kill(centre: Centre): Promise<readonly string[]> {
    await Promise.all(this.#processes(centre).map((each) => each.kill("SIGKILL")));
    // Clients and pd-ctl must be on the side that survives.
    if (this.#cluster.network.cutOff.size > 0) await this.#cutOff(centre);
    return this.#report(`${centre} was killed (kill -9)`);
  }

  async restart(centre: Centre): Promise<readonly string[]> {
    await Promise.all(this.#processes(centre).map((each) => each.kill("SIGTERM").then(() => each.start())));
    return this.#report(`${centre} was restarted`);
  }

  /** Replaces the processes that a promotion removed from the cluster with empty ones. */
  async rebuild(centre: Centre): Promise<void> {
    const survivor = this.#pdAddress(opposite(centre));
    const ask = async <T>(path: string) => {
      const { status, text } = await httpCall(this.#world, survivor, "GET", `/pd/api/v1/${path}`, "", this.#signal);
      if (status !== 200) throw new Error(`the pd-server in ${opposite(centre)} answered ${text.trim()}; was that centre promoted?`);
      return JSON.parse(text) as T;
    };
    const isMember = async ({ name, role, address }: RegionProcess) =>
      role === "pd"
        ? (await ask<{ members: { name: string }[] }>("members")).members.some((member) => member.name === name)
        : (await ask<{ stores: { store: { address: string } }[] }>("stores")).stores.some(({ store }) => store.address === address);
    await this.#cluster.network.heal();
    for (const each of this.#processes(centre)) {
      if (await isMember(each)) await each.start();
      else {
        this.#say(`starting ${each.name} with an empty data folder`);
        await each.rebuild(survivor);
        // Members join one at a time, and the second one interrupts the quorum until it runs.
        await this.#until(`${each.name} to join`, () => isMember(each).catch(() => false));
      }
    }
    const isEveryStoreUp = async () => {
      const answer = await this.#ask<{ stores: { store: { state_name: string } }[] }>("stores");
      return answer?.stores.every(({ store }) => store.state_name === "Up") === true;
    };
    await this.#until("every store to be up", isEveryStoreUp);
  }

  /** Runs `pd-ctl dr <action> <centre> --yes`. Throws with its output if it fails. */
  async dr(action: string, centre: Centre): Promise<readonly string[]> {
    const args = ["-u", this.#pdAddress(action === "rejoin" ? opposite(centre) : centre), "dr", action, centre, "--yes"];
    this.#say(`$ pd-ctl ${args.join(" ")}`);
    // PD_ADDR overrides -u, and may name a real cluster.
    const env = { PD_ADDR: "", CA_PATH: "", CERT_PATH: "", KEY_PATH: "" };
    this.#signal.throwIfAborted();
    const child = this.#world.processes.spawn(join(checkoutFolder, "bin/pd-ctl"), [...args, `--timeout=${waitSMax}`], { env });
    const stop = () => child.kill("SIGKILL");
    this.#signal.addEventListener("abort", stop);
    const lines: string[] = [];
    const reading = [child.stdout, child.stderr].map(async (input) => {
      if (input) for await (const line of createInterface({ input })) lines.push(...this.#report(line));
    });
    const [{ code }] = await Promise.all([child.exited, ...reading]).finally(() => this.#signal.removeEventListener("abort", stop));
    this.#signal.throwIfAborted();
    if (code !== 0) throw new Error(lines.join("\n"));
    return lines;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.ledger[Symbol.asyncDispose]();
  }

  /** The last pd-server is in the west. */
  #processes(centre: Centre): RegionProcess[] {
    const { pds, stores } = this.#cluster;
    return [...(centre === "east" ? pds.slice(0, -1) : pds.slice(-1)), ...stores.filter(({ labels }) => labels.get("zone") === centre)];
  }

  #pdAddress(centre: Centre): string {
    const { cutOff } = this.#cluster.network;
    const pd = this.#processes(centre).find(({ role, state, name }) => role === "pd" && state === "runs" && !cutOff.has(name));
    if (pd === undefined)
      throw new UsageError(`no pd-server in ${centre} can be reached; restart it, heal the link, or kill ${opposite(centre)}`);
    return pd.address;
  }

  #cutOff(centre: Centre): Promise<void> {
    return this.#cluster.network.partition(this.#processes(centre).map(({ name }) => name));
  }

  #ask<T>(path: string): Promise<T | null> {
    return this.#cluster.ask(`/pd/api/v1/${path}`, this.#signal) as Promise<T | null>;
  }

  async #until(what: string, holds: () => Promise<boolean>): Promise<void> {
    const { clock } = this.#world;
    for (const endMs = clock.monotonicMs() + waitSMax * 1000; !(await holds()); await clock.sleep(200, this.#signal))
      if (clock.monotonicMs() > endMs) throw new Error(`waited ${waitSMax} s for ${what}\n${await this.#cluster.logs()}`);
  }

  #report(line: string): readonly string[] {
    this.#say(line);
    return [line];
  }
}
