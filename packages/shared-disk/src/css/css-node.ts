/**
 * The driver of one CSS. Control passes by Disk Paxos: a claimant writes its epoch and then reads all states; the control node writes
 * its state and then reads all epochs. So either the successor sees a decision, or its author sees the successor and drops it.
 */
import type { DcrIni } from "../config/dcr-ini.ts";
import type { Tool } from "../config/tool.ts";
import { type MemberType, seqnosOf } from "../dcr/core/cluster-config.ts";
import type { ClusterState } from "../dcr/core/cluster-state.ts";
import { allSeqnos } from "../dcr/core/layout.ts";
import { text } from "../text.ts";
import { Alarm } from "../voting/alarm.ts";
import type { CssHeartbeat } from "../voting/core/heartbeat.ts";
import { observe } from "../voting/core/sightings.ts";
import type { Presence } from "../voting/presence.ts";
import { controlCss, highestEpoch, nextEpoch, shouldClaim } from "./core/election.ts";
import { applyOrder, type Order } from "./core/orders.ts";
import type { Picture } from "./core/picture.ts";
import { noteControl, type Round, Stopwatch } from "./core/round.ts";
import { supervise } from "./core/supervise.ts";
import { cssErrors } from "./errors.ts";
import { Fencer } from "./fencer.ts";
import { Journal } from "./journal.ts";
import { Launcher } from "./launcher.ts";
import type { CssStatus } from "./protocol.ts";

type Request = { readonly order: Order } & PromiseWithResolvers<number>;

export async function createCssNode(tool: Tool, ini: DcrIni, presence: Presence): Promise<CssNode> {
  const beats = await presence.voting.scan("CSS", allSeqnos);
  return new CssNode(tool, ini, presence, {
    ...(await presence.firstBeat()),
    rank: 1 + Math.max(...beats.values().map((beat) => (beat?.isElecting === false ? beat.rank : 0))),
    isElecting: true,
    port: ini.cssPort ?? presence.endpoint.port,
    hasFenceCommand: ini.fenceCommand !== undefined,
    epoch: beats.get(ini.seqno)?.epoch ?? 0,
    isControl: false,
    decided: 0,
    dead: [],
    alive: [],
    autoRestart: { ASM: false, DB: false },
  });
}

export class CssNode {
  readonly presence: Presence;
  readonly journal: Journal;
  readonly launcher: Launcher;
  /** Rings when a decision is on the disk. */
  readonly decisions: Alarm;
  readonly #tool: Tool;
  readonly #ini: DcrIni;
  readonly #beat: CssHeartbeat;
  readonly #fencer: Fencer;
  readonly #stopwatch = new Stopwatch();
  #seen: Picture["seen"] = { CSS: {}, ASM: {}, DB: {} };
  #request: Request | undefined;
  #announced = 0;
  #nextTurn = Promise.withResolvers<void>();
  #wantsControl = false;
  #isStopping = false;

  constructor(tool: Tool, ini: DcrIni, presence: Presence, beat: CssHeartbeat) {
    this.#tool = tool;
    this.#ini = ini;
    this.presence = presence;
    this.journal = new Journal(tool);
    this.launcher = new Launcher(tool, ini, (line) => this.journal.add(line));
    this.decisions = new Alarm(tool.world.clock);
    this.#beat = { ...beat, autoRestart: this.launcher.autoRestart };
    this.#fencer = new Fencer(tool, ini);
  }

  get port(): number {
    return this.#beat.port;
  }

  /** Resolves after `stop`, `halt css`, or the removal of this node. */
  async run(onReady: () => void): Promise<void> {
    await using _fencer = this.#fencer;
    await this.presence.write(this.#beat);
    onReady();
    await this.presence.loop(async (elapsedSeconds) => {
      const turn = this.#nextTurn;
      this.#nextTurn = Promise.withResolvers();
      await this.#turn(elapsedSeconds).finally(turn.resolve);
      return this.#isStopping || this.#isDismissed();
    });
    this.#beat.isControl = false;
    this.#beat.end = "SHUTDOWN";
    await this.presence.write(this.#beat);
  }

  stop(): void {
    this.#isStopping = true;
    this.presence.alarm.ring();
  }

  takeControl(): void {
    this.#wantsControl = !this.#beat.isControl;
    this.presence.alarm.ring();
  }

  async status(): Promise<CssStatus> {
    this.presence.alarm.ring();
    await this.#nextTurn.promise;
    const status = {
      seqno: this.#ini.seqno,
      isControl: this.#beat.isControl,
      timeMs: this.#tool.world.clock.nowMs(),
      picture: this.#picture(),
    };
    return { ...status, pendingSeqno: (await this.presence.registry.pending(status.picture.state))?.seqno ?? null };
  }

  /** Resolves when the order is decided, with the id of the resize that it began, if any. */
  async order(order: Order): Promise<number> {
    if (!this.#beat.isControl) throw cssErrors.notControl();
    if (this.#request) throw cssErrors.busy();
    this.#request = { order, ...Promise.withResolvers<number>() };
    this.presence.alarm.ring();
    return this.#request.promise;
  }

  async #turn(elapsedSeconds: number): Promise<void> {
    // An order is judged by a scan that began after it arrived.
    const request = this.#request;
    this.#request = undefined;
    try {
      this.#stopwatch.nextRound(elapsedSeconds);
      await this.#scan(elapsedSeconds);
      if (highestEpoch(this.#picture()) > this.#beat.epoch) this.#beat.isControl = false;
      if (this.#beat.isControl) await this.#lead(request);
      else if (this.#wantsControl || shouldClaim(this.#picture(), this.#ini.seqno, this.#stopwatch.secondsOf("running")))
        await this.#claim();
      if (controlCss(this.#picture()) !== undefined) this.#beat.isElecting = false;
    } finally {
      request?.reject(cssErrors.controlChanged());
    }
    await this.#writeBeat();
    await this.#fencer.enforce(this.#picture(), this.#stopwatch, this.#beat.isControl);
    await this.launcher.pullUp(this.#picture(), this.#stopwatch);
  }

  async #scan(elapsedSeconds: number): Promise<void> {
    const { presence } = this;
    const css = await presence.voting.scan("CSS", allSeqnos);
    await presence.follow(css);
    const scan = async (type: MemberType) =>
      observe(this.#seen[type], await presence.voting.scan(type, seqnosOf(presence.state.config, type)), elapsedSeconds);
    const [ASM, DB] = await Promise.all([scan("ASM"), scan("DB")]);
    this.#seen = { CSS: observe(this.#seen.CSS, css, elapsedSeconds), ASM, DB };
    Object.assign(this.#beat, await this.#fencer.survey(this.#picture()));
  }

  #picture(): Picture {
    const CSS = { ...this.#seen.CSS, [this.#ini.seqno]: { beat: this.#beat, stillSeconds: 0, hasMoved: true } };
    const dead = Object.values(CSS).flatMap((sighting) => sighting?.beat.dead ?? []);
    return { state: this.presence.state, seen: { ...this.#seen, CSS }, dead };
  }

  #round(state: ClusterState): Round {
    return { ...this.#picture(), state: structuredClone(state), settings: this.#ini, stopwatch: this.#stopwatch, notes: [] };
  }

  async #claim(): Promise<void> {
    this.#wantsControl = false;
    this.#beat.epoch = nextEpoch(this.#picture(), this.#ini.seqno);
    this.#beat.decided = 0;
    const claim: CssHeartbeat = { ...this.#beat, isControl: true };
    this.#beat.count++;
    await this.presence.write(claim);
    const round = this.#round(await this.presence.registry.latestState());
    noteControl(round, "CSS", this.#ini.seqno);
    await this.#decide(round);
  }

  async #lead(request: Request | undefined): Promise<void> {
    const { state, registry } = this.presence;
    const round = this.#round(state);
    const pending = request ? await registry.pending(state) : null;
    supervise(round);
    let resizeId = 0;
    try {
      if (request) resizeId = applyOrder(round, request.order, pending) ?? 0;
    } catch (error) {
      request?.reject(error);
    }
    if (JSON.stringify(round.state) !== JSON.stringify(state)) await this.#decide(round);
    else for (const line of round.notes) this.journal.add(line);
    if (this.#beat.isControl) request?.resolve(resizeId);
  }

  async #decide({ state, notes }: Round): Promise<void> {
    state.epoch = this.#beat.epoch;
    state.version++;
    let isDecided = false;
    try {
      await this.presence.registry.writeState(this.#ini.seqno, state);
      const beats = await this.presence.voting.scan("CSS", allSeqnos);
      isDecided = beats.values().every((beat) => (beat?.epoch ?? 0) <= state.epoch);
    } finally {
      // After a failed write it is unknown what the disk holds, and only a new claim finds out.
      this.#beat.isControl = isDecided;
    }
    if (!isDecided) return;
    this.presence.state = state;
    this.#beat.decided = state.version;
    for (const line of notes) this.journal.add(line);
  }

  async #writeBeat(): Promise<void> {
    const { state, alarm } = this.presence;
    if (state.generation !== this.#beat.generation)
      this.#tool.world.log.info("DCR_LOAD: reloaded the DCR", { generation: state.generation, nodes: seqnosOf(state.config, "CSS") });
    this.#beat.generation = state.generation;
    await this.presence.write(this.#beat);
    if (this.#beat.decided === this.#announced) return;
    this.#announced = this.#beat.decided;
    this.decisions.ring();
    alarm.ring();
  }

  #isDismissed(): boolean {
    const { config, haltedCss } = this.presence.state;
    const isRemoved = !seqnosOf(config, "CSS").includes(this.#ini.seqno);
    if (isRemoved) this.journal.add(text("[CSS]: this node was removed from the cluster", "[CSS]: 本节点已从集群中删除"));
    return isRemoved || haltedCss[this.#ini.seqno] === this.#beat.guid;
  }
}
