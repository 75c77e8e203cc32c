/** Runs the state machine of DR Auto-Sync for one term of leadership. A state is durable before any store receives it. */
import { type DurationSample, withSample } from "@skein/dashboard/page";
import type { dr } from "@skein/kvproto";
import type { StoreId } from "../core/model.ts";
import { pdErrors } from "../errors.ts";
import type { RuleSet } from "../rules/core/rule-set.ts";
import type { PdServices } from "../server/services.ts";
import { Contacts } from "./core/contacts.ts";
import { Coverage } from "./core/coverage.ts";
import { warnings } from "./core/explain.ts";
import { type Facts, isUp, storeIds, voterRules } from "./core/facts.ts";
import { bestOf, dated, type Measurement, measure, measuredRegions } from "./core/measurement.ts";
import { Placements } from "./core/placements.ts";
import { advanceProgress, noProgress } from "./core/progress.ts";
import { type Situation, stateFile } from "./core/reports.ts";
import { type DrState, decodeState, encodeState, isLossless, majorityState, pausedStores, stateName } from "./core/state.ts";
import { nextState, reconfiguredState } from "./core/transitions.ts";

const stateKey = "replication_mode/dr-auto-sync";
/** Pairs of store id and wall time of its last report, so that a new leader does not restart `wait-store-timeout`. */
const silenceKey = "replication_mode/silent-stores";
const lagKey = "replication_mode/last-lag";

const tickMs = 100;
/** With plain majorities, a tick only looks for a change of mode. */
const majorityTickMs = 500;
const retryMs = 1000;
const publishMs = 1000;
const saveLagMs = 10_000;
const warnMs = 10_000;
/** After this process started to lead or was stalled, stores get this long to report before their silence counts. */
const graceMs = 2000;
const scanRegionsMax = 10_000;

export class DrDriver {
  /** The recovery point during this term. */
  lagHistory: readonly DurationSample[] = [];
  readonly #pd: PdServices;
  readonly #rules: () => RuleSet | null;
  readonly #contacts = new Contacts();
  #state = majorityState;
  #progress = noProgress;
  /** Null in majority mode. */
  #placements: Placements | null = null;
  #coverage = new Coverage();
  #lastLag: Measurement | null = null;
  #savedLagEntries = 0;
  #saveLagAtMs = 0;
  #savedSilence = "";
  #logged: readonly string[] = [];
  #tickedAtMs = Number.NEGATIVE_INFINITY;
  #graceEndMs = 0;
  #publishAtMs = 0;
  #warnAtMs = 0;
  tickCount = 0;

  constructor(pd: PdServices, rules: () => RuleSet | null) {
    this.#pd = pd;
    this.#rules = rules;
  }

  get state(): DrState {
    return this.#state;
  }

  /** Null when the DR centre is not known to lack anything. */
  get lastLag(): Measurement | null {
    return this.#lastLag;
  }

  async load(): Promise<void> {
    const { clock } = this.#pd.world;
    this.#state = (await this.#read(stateKey, decodeState)) ?? majorityState;
    const silent = (await this.#read(silenceKey, (text) => new Map(JSON.parse(text) as [StoreId, number][]))) ?? new Map<StoreId, number>();
    for (const [id, atMs] of silent) this.#contacts.resume(id, clock.monotonicMs() - Math.max(0, clock.nowMs() - atMs));
    this.#savedSilence = [...silent.keys()].join();
    this.#lastLag = await this.#read(lagKey, (text) => JSON.parse(text) as Measurement | null);
    this.#savedLagEntries = this.#lastLag?.total.entries ?? 0;
    await this.#switchTo(reconfiguredState(this.#state, this.#facts()));
  }

  /** Resolves when the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const stopListening = this.#pd.regions.onChange((id, region) => this.#placements?.set(id, region));
    let waitMs = 0;
    while (!signal.aborted) {
      try {
        await this.#pd.world.clock.sleep(waitMs, signal);
        await this.#tick(signal);
        if (this.state.phase !== "majority") this.#sampleLag();
        waitMs = this.state.phase === "majority" ? majorityTickMs : tickMs;
      } catch (error) {
        if (!signal.aborted) this.#pd.log.warn("cannot update the replication state; retrying", { error });
        waitMs = retryMs;
      }
    }
    stopListening();
  }

  #sampleLag(): void {
    const { seconds, entries, partial } = this.situation().lag.total;
    this.lagHistory = withSample(this.lagHistory, this.#pd.world.clock.nowMs(), partial && entries === 0 ? -1 : seconds);
  }

  heard(id: StoreId, report?: dr.Report): void {
    this.#contacts.heard(id, this.#pd.world.clock.monotonicMs(), report);
  }

  order(): dr.Order {
    const { phase, id, primaryStores, drStores } = this.#state;
    const stores = phase === "majority" ? [] : this.#pd.cluster.stores().map(({ meta }) => meta.id);
    return { phase, state_id: id, primary_stores: primaryStores, dr_stores: drStores, paused_stores: pausedStores(this.#state, stores) };
  }

  situation(): Situation {
    const facts = this.#facts();
    // A change of configuration or labels ends `sync` at once, not with the next tick.
    const state = reconfiguredState(this.#state, facts) ?? this.#state;
    const { regionCount } = this.#pd.cluster;
    const lag = bestOf(measure(state, this.#lags(state, facts), regionCount), this.#lastLag);
    return { state, facts, progress: this.#progress, regionCount, lag };
  }

  #lags(state: DrState, facts: Facts): dr.StoreLag[] {
    const measuring = state.phase === "majority" ? [] : facts.stores.filter((store) => isUp(store) && store.stateId === state.id);
    return measuring.flatMap(({ id }) => this.#contacts.lagOf(id) ?? []);
  }

  async #tick(signal: AbortSignal): Promise<void> {
    const { cluster, config, world } = this.#pd;
    if (this.#state.phase === "majority" && config.current.replicationMode.mode === "majority") {
      this.#placements = null;
      this.#tickedAtMs = world.clock.monotonicMs();
      return this.#publish();
    }
    // Dropping the whole region cache notifies no listener.
    if (this.#placements?.regionCount !== cluster.regionCount) await this.#scanPlacements(signal);
    const nowMs = world.clock.monotonicMs();
    if (nowMs - this.#tickedAtMs > graceMs) this.#graceEndMs = nowMs + graceMs;
    this.#tickedAtMs = nowMs;
    this.tickCount++;
    const { phase, id } = this.#state;
    if (phase === "catch_up" || phase === "verify") this.#progress = advanceProgress(this.#progress, cluster, id);
    if (this.#coverage.state !== "complete") this.#coverage.advance(cluster, storeIds(this.#facts(), isUp), nowMs);
    const facts = this.#facts();
    const mayJudge = nowMs >= this.#graceEndMs || facts.stores.every(isUp);
    await this.#switchTo(mayJudge ? nextState(this.#state, facts) : reconfiguredState(this.#state, facts), signal);
    signal.throwIfAborted();
    this.#publish();
    this.#warn(facts);
    if (mayJudge || this.#state.phase === "majority") await this.#saveSilence(facts);
    await this.#keepLag(facts);
  }

  #facts(): Facts {
    const { cluster, world } = this.#pd;
    const config = this.#pd.config.current;
    const stores = cluster.stores().filter(({ meta }) => meta.state !== "tombstone");
    const nowMs = world.clock.monotonicMs();
    return {
      nowMs: world.clock.nowMs(),
      config: config.replicationMode,
      stores: stores.map((store) => this.#contacts.factsOf(store, config, nowMs)),
      rules: voterRules(this.#rules(), stores, config),
      placements: this.#placements?.all() ?? [],
      coverage: this.#coverage.state,
      isConfirmed: this.#progress.fraction === 1,
    };
  }

  async #switchTo(next: DrState | null, signal?: AbortSignal): Promise<void> {
    if (next === null) return;
    const state = { ...next, id: await this.#pd.ids.alloc() };
    signal?.throwIfAborted(); // this member may lead again by now, with another driver
    const endsLag = state.phase === "majority" || isLossless(state.phase);
    await this.#pd.metadata.write([{ key: stateKey, value: encodeState(state) }, ...(endsLag ? [{ key: lagKey, value: null }] : [])]);
    if (endsLag) [this.#lastLag, this.#savedLagEntries] = [null, 0];
    const [from, to] = [stateName(this.#state.phase), stateName(state.phase)];
    this.#state = state;
    this.#progress = noProgress;
    this.#publishAtMs = 0;
    if (from !== to)
      this.#pd.log[to === "sync" ? "info" : "warn"]("the replication state changed", { from, to, stateId: state.id, reason: state.reason });
  }

  async #scanPlacements(signal: AbortSignal): Promise<void> {
    const placements = new Placements();
    this.#placements = placements;
    this.#coverage = new Coverage();
    for (let key: Uint8Array = new Uint8Array(); ; await this.#pd.world.clock.sleep(0, signal)) {
      const regions = this.#pd.cluster.scanRegions(key, new Uint8Array(), scanRegionsMax);
      for (const region of regions) placements.set(region.meta.id, region);
      key = regions.at(-1)?.meta.endKey ?? new Uint8Array();
      if (key.length === 0) return;
    }
  }

  async #saveSilence(facts: Facts): Promise<void> {
    const silent = this.#state.phase === "majority" ? [] : facts.stores.filter((store) => !isUp(store));
    const ids = silent.map(({ id }) => id).join();
    if (ids === this.#savedSilence) return;
    await this.#pd.metadata.put(silenceKey, JSON.stringify(silent.map(({ id, silentMs }) => [id, Math.round(facts.nowMs - silentMs)])));
    this.#savedSilence = ids;
  }

  async #keepLag(facts: Facts): Promise<void> {
    const { regionCount } = this.#pd.cluster;
    const lags = this.#lags(this.#state, facts);
    const current = measure(this.#state, lags, regionCount);
    // Just after a change of leader, two stores count the same region.
    if (measuredRegions(lags) <= regionCount && bestOf(current, this.#lastLag) === current)
      this.#lastLag = current.total.entries === 0 ? null : dated(current, new Date(facts.nowMs).toISOString());
    const entries = this.#lastLag?.total.entries ?? 0;
    if (entries === this.#savedLagEntries || this.#tickedAtMs < this.#saveLagAtMs) return;
    this.#saveLagAtMs = this.#tickedAtMs + saveLagMs;
    await this.#pd.metadata.put(lagKey, JSON.stringify(this.#lastLag));
    this.#savedLagEntries = entries;
  }

  /** Continues after the mode is switched off, so that no member keeps a file that says `sync`. */
  #publish(): void {
    if (this.#state.id === 0 || this.#tickedAtMs < this.#publishAtMs) return;
    this.#publishAtMs = this.#tickedAtMs + publishMs * (this.#state.phase === "majority" ? 10 : 1);
    this.#pd.publishFile("DR_STATE", JSON.stringify(stateFile(this.situation())));
  }

  #warn(facts: Facts): void {
    if (this.#state.phase === "majority" || this.#tickedAtMs < this.#warnAtMs) return;
    this.#warnAtMs = this.#tickedAtMs + warnMs;
    const found = warnings(facts);
    for (const warning of found) if (!this.#logged.includes(warning)) this.#pd.log.warn(`dr-auto-sync: ${warning}`);
    this.#logged = found;
  }

  async #read<T>(key: string, decode: (text: string) => T): Promise<T | null> {
    const bytes = await this.#pd.metadata.get(key);
    try {
      return bytes === null ? null : decode(new TextDecoder().decode(bytes));
    } catch (error) {
      throw pdErrors.malformedRecord([this.#pd.metadata.keyOf(key)], error);
    }
  }
}
