/** Steps that call the cluster's own APIs and wait for the effect. */
import { assert, type Clock } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";
import { type DmApi, dmApi } from "../members/dm-api.ts";
import type { MemberHttp } from "../members/member-http.ts";
import { type PdApi, pdApi, storeAt } from "../members/pd-api.ts";
import { apiAddressesOf, apiAddressOf, leaderCountOf, whyNotReady, whyNotResponding } from "../members/readiness.ts";
import { describeStep } from "../plan/describe.ts";
import type { Guard, MemberStep, RegistryStep } from "../plan/plan.ts";
import { isCoordinator, isStore, majorityOf } from "../plan/roles.ts";
import type { Instance } from "../topology/types.ts";
import type { Diagnosis } from "./diagnosis.ts";
import { reasonOf } from "./failure.ts";
import type { Report } from "./progress.ts";

export interface MemberOptions {
  readonly clock: Clock;
  readonly http: MemberHttp;
  readonly instances: readonly Instance[];
  readonly diagnosis: Diagnosis;
  readonly waitMs: number;
  readonly transferMs: number;
  readonly signal: AbortSignal;
  readonly warn: (message: string) => void;
}

/** Null once the condition holds; until then, the reason. */
type Check = () => Promise<string | null>;

const exitCheckMs = 2000;
/** Long enough for an election. A longer refusal is final, such as when too few stores would remain. */
const storeRemovalMsMax = 10_000;

export class MemberSteps {
  readonly #options: MemberOptions;
  readonly #dm: DmApi;
  readonly #pd: PdApi;

  constructor(options: MemberOptions) {
    this.#options = options;
    this.#dm = dmApi(options.http, apiAddressesOf(options.instances, "dm-master"));
    this.#pd = pdApi(options.http, apiAddressesOf(options.instances, "pd"));
  }

  /** Gives up as soon as the process has exited. */
  async awaitReady({ id }: MemberStep, report: Report): Promise<void> {
    const { clock, http, instances, diagnosis, waitMs } = this.#options;
    const instance = this.#instance(id);
    const endMs = clock.monotonicMs() + waitMs;
    for (;;) {
      const reason = await this.#poll(exitCheckMs, report, () => whyNotReady(http, instance, instances));
      if (reason === null) return;
      const hasExited = await diagnosis.hasExited(instance);
      if (!hasExited && clock.monotonicMs() < endMs) continue;
      const details = `${hasExited ? "its process exited" : reason}\n${await diagnosis.explain(instance)}`;
      throw operationErrors.notReady([`${instance.role} ${id}`, details.trim(), instance.logDir]);
    }
  }

  async awaitSpare({ id, gone }: Guard, report: Report): Promise<void> {
    const { http, waitMs, signal } = this.#options;
    const instance = this.#instance(id);
    const peers = this.#peersOf(instance).filter((peer) => !gone.includes(peer.id));
    // With fewer than three, no order of restarts keeps a majority.
    if (peers.length < 2) return;
    const reason = await this.#poll(waitMs, report, async () => {
      if (signal.aborted) return null;
      const needed = await (isCoordinator(instance) ? this.#whyNoMajority(peers) : this.#whyRegionsAtRisk(peers).catch(reasonOf));
      return needed === null || (await whyNotResponding(http, instance)) !== null ? null : needed;
    });
    if (signal.aborted) throw operationErrors.interrupted([]);
    if (reason !== null) throw operationErrors.notSpare([`${instance.role} ${id}`, reason]);
  }

  /** A timeout is only a warning: leaders that remain are replaced by elections. */
  async evictLeaders({ id }: MemberStep, report: Report): Promise<void> {
    const { transferMs, warn } = this.#options;
    const instance = this.#instance(id);
    const reason = await (isCoordinator(instance)
      ? this.#handOver(instance, report)
      : this.#poll(transferMs, report, () => this.#drain(instance)));
    if (reason !== null) warn(`Warning: continuing with leaders on ${id} after --transfer-timeout: ${reason}`);
  }

  allowLeaders(step: MemberStep, report: Report): Promise<void> {
    return this.#insist(step, this.#options.waitMs, report, async () => {
      const store = storeAt(await this.#pd.stores(), this.#instance(step.id));
      if (store !== undefined) await this.#pd.cancelEviction(store.id);
      return null;
    });
  }

  /** Retries, because a worker counts as online until its lease ends, and coordinators refuse changes just after an election. */
  removeMember(step: MemberStep, report: Report): Promise<void> {
    const { http, waitMs } = this.#options;
    const instance = this.#instance(step.id);
    const { role, name } = instance;
    const others = apiAddressesOf(this.#peersOf(instance), role);
    return this.#insist(step, isStore(instance) ? Math.min(waitMs, storeRemovalMsMax) : waitMs, report, async () => {
      if (role === "dm-master") await dmApi(http, others).removeMember("master", name);
      else if (role === "dm-worker") await this.#dm.removeMember("worker", name);
      else if (role === "pd") await pdApi(http, others).removeMember(name);
      else {
        const store = storeAt(await this.#pd.stores(), instance);
        if (store !== undefined) await this.#pd.removeStore(store.id);
      }
      return null;
    });
  }

  awaitTombstone(step: MemberStep, report: Report): Promise<void> {
    return this.#insist(step, this.#options.transferMs, report, async () => {
      const store = storeAt(await this.#pd.stores(), this.#instance(step.id));
      return store === undefined || store.state === "Tombstone" ? null : `it is ${store.state} with ${store.regionCount} regions`;
    });
  }

  async updateRecords(step: RegistryStep): Promise<void> {
    if (step.kind === "set-key") return this.#pd.setKey(step.key, step.value);
    if (step.kind === "drop-member") return this.#dm.removeMember(step.type, step.name);
    try {
      await this.#pd.removeTombstones();
    } catch (error) {
      const listed = (await this.#pd.stores()).filter(({ state, regionCount }) => state === "Tombstone" && regionCount > 0);
      if (listed.length === 0) throw error;
      this.#options.warn(
        `Warning: regions still list replicas on ${listed.map(({ address }) => address).join(", ")}, so the tombstone records stay. ` +
          "Run prune again once those replicas have been replaced, which may need a scale-out.",
      );
    }
  }

  async #whyNoMajority(peers: readonly Instance[]): Promise<string | null> {
    const { http, instances } = this.#options;
    const reasons = await Promise.all(peers.map((peer) => whyNotReady(http, peer, instances)));
    const down = peers.filter((_, index) => reasons[index] !== null).map(({ id }) => id);
    return peers.length - down.length >= majorityOf(peers.length + 1) ? null : `no majority would remain; not ready: ${down.join(", ")}`;
  }

  /** Asks the stores themselves, because the placement driver takes a while to notice a dead one. */
  async #whyRegionsAtRisk(peers: readonly Instance[]): Promise<string | null> {
    const stores = await this.#pd.stores();
    const holders = peers.filter((peer) => (storeAt(stores, peer)?.regionCount ?? 0) > 0);
    const reasons = await Promise.all(holders.map((peer) => whyNotResponding(this.#options.http, peer)));
    const down = holders.filter((_, index) => reasons[index] !== null).map(({ id }) => id);
    if (down.length > 0) return `other stores with replicas are down: ${down.join(", ")}`;
    const behind = await this.#pd.countRegions("pending-peer");
    return behind === 0 ? null : `${behind} regions have a replica that is catching up`;
  }

  /** Waits until another coordinator leads. One that is down, or knows no leader, has nothing to hand over. */
  async #handOver(instance: Instance, report: Report): Promise<string | null> {
    const { http, transferMs } = this.#options;
    const { role, name } = instance;
    const own = [apiAddressOf(instance)];
    const others = apiAddressesOf(this.#peersOf(instance), role);
    const leaderAt = (addresses: readonly string[]) => (role === "pd" ? pdApi : dmApi)(http, addresses).leader();
    if (others.length === 0 || (await leaderAt(own).catch(() => null)) !== name) return null;
    const reason = await this.#poll(transferMs, report, async () => {
      if ((await leaderAt(others)) !== name) return null;
      await (role === "pd" ? pdApi(http, own).resignLeader() : dmApi(http, own).setEvicted(true));
      return "it is still the leader";
    });
    // It must be electable if the operation ends here. If this call fails, the stop that follows ends the eviction.
    if (role === "dm-master")
      await dmApi(http, own)
        .setEvicted(false)
        .catch(() => {});
    return reason;
  }

  async #drain(instance: Instance): Promise<string | null> {
    if ((await whyNotResponding(this.#options.http, instance)) !== null) return null;
    const stores = await this.#pd.stores();
    const store = storeAt(stores, instance);
    if (store === undefined || !stores.some((other) => other !== store && other.state === "Up")) return null;
    if ((await this.#pd.replication()).maxReplicas < 2) return null;
    await this.#pd.evictLeaders(store.id);
    const count = await leaderCountOf(this.#options.http, instance);
    return count === 0 ? null : `it still leads ${count} regions`;
  }

  async #insist(step: MemberStep, limitMs: number, report: Report, check: Check): Promise<void> {
    const reason = await this.#poll(limitMs, report, check);
    if (reason !== null) throw operationErrors.memberCallFailed([describeStep(step), reason]);
  }

  /** Returns the last reason if time runs out. */
  async #poll(limitMs: number, report: Report, check: Check): Promise<string | null> {
    const { clock } = this.#options;
    const startMs = clock.monotonicMs();
    for (;;) {
      const reason = await check().catch(reasonOf);
      const elapsedMs = clock.monotonicMs() - startMs;
      if (reason === null || elapsedMs >= limitMs) return reason;
      report(`waiting: ${reason}`);
      await clock.sleep(Math.min(1000, 50 + elapsedMs / 20));
    }
  }

  #peersOf(instance: Instance): Instance[] {
    return this.#options.instances.filter((other) => other.role === instance.role && other !== instance);
  }

  #instance(id: string): Instance {
    const instance = this.#options.instances.find((each) => each.id === id);
    assert(instance !== undefined, `the plan names ${id}, which is not in the topology`);
    return instance;
  }
}
