import type { DcrIni } from "../config/dcr-ini.ts";
import type { Tool } from "../config/tool.ts";
import { causes } from "../dcr/core/causes.ts";
import { type ClusterConfig, type Endpoint, groupOf, type MemberType, seqnosOf } from "../dcr/core/cluster-config.ts";
import { isOrderly, seatOf } from "../dcr/core/cluster-state.ts";
import { failureOf } from "../errors.ts";
import { type CssHeartbeat, clipped, type MemberHeartbeat } from "../voting/core/heartbeat.ts";
import { observe, type Sightings } from "../voting/core/sightings.ts";
import { openPresence, type Presence } from "../voting/presence.ts";
import { Duties } from "./duties.ts";
import { memberErrors } from "./errors.ts";
import type { Member, MemberHandlers, PeerStatus, StopScope } from "./member.ts";
import { WriteLease } from "./write-lease.ts";

export interface JoinOptions {
  readonly tool: Tool;
  readonly dcrIni: DcrIni;
  readonly type: MemberType;
}

/** How long a stop request waits when no CSS is running. */
const stopSecondsMax = 10;

/** Checks that this process may be the node of dmdcr.ini. CSS sees it from `run` on; the tool's signal then asks for a stop. */
export async function joinCluster(options: JoinOptions): Promise<Member> {
  const presence = await openPresence(options.tool, options.dcrIni, options.type);
  const news = { answered: 0, isCrashOver: true, unreachable: [], failedDisks: [], link: null, vote: null, stopRequest: null };
  return new Agent(options, presence, {
    ...(await presence.firstBeat()),
    ...news,
    objection: null,
    archiveFailure: null,
    malAddress: null,
    status: "INSTALL",
  });
}

class Agent implements Member {
  readonly endpoint: Endpoint;
  readonly lease: WriteLease;
  readonly #options: JoinOptions;
  readonly #presence: Presence;
  readonly #beat: MemberHeartbeat;
  #css: Sightings<CssHeartbeat> = {};
  #wasSeated = false;
  #fatal: { readonly error: unknown } | undefined;

  constructor(options: JoinOptions, presence: Presence, beat: MemberHeartbeat) {
    this.#options = options;
    this.#presence = presence;
    this.#beat = beat;
    this.endpoint = presence.endpoint;
    this.lease = new WriteLease(options.tool.world.clock);
  }

  get config(): ClusterConfig {
    return this.#presence.state.config;
  }

  async run(handlers: MemberHandlers): Promise<void> {
    const { tool, type, dcrIni } = this.#options;
    await using presence = this.#presence;
    const inBackground = (work: Promise<void>) =>
      void work.then(
        () => presence.alarm.ring(),
        (error: unknown) => this.halt(error),
      );
    const duties = new Duties({
      tool,
      type,
      seqno: dcrIni.seqno,
      witness: dcrIni.linkCheckIp,
      handlers,
      beat: this.#beat,
      voting: presence.voting,
      inBackground,
    });
    tool.signal.addEventListener("abort", () => this.requestStop("node"), { once: true });
    if (tool.signal.aborted) return;
    try {
      await presence.loop((elapsedSeconds) => this.#turn(duties, elapsedSeconds));
      // Thrown in a turn, a disk error would be retried.
      if (this.#fatal && !this.#hasStopped()) throw this.#fatal.error;
    } catch (error) {
      this.#beat.failure = clipped(failureOf(error));
      // If this cannot be written, CSS notices the silence instead.
      await this.#leave("SYSHALT").catch(() => {});
      throw error;
    }
    this.#beat.status = "SHUTDOWN";
    await this.#leave(presence.state.groups[type].errors.includes(dcrIni.seqno) ? "STOP" : "SHUTDOWN");
  }

  requestStop(scope: StopScope): void {
    this.#beat.stopRequest ??= scope;
    this.#presence.alarm.ring();
  }

  halt(error: unknown): void {
    this.#fatal ??= { error };
    void this.lease.revoke();
    this.#presence.alarm.ring();
  }

  async peers(): Promise<PeerStatus[]> {
    const { type } = this.#options;
    const beats = await this.#presence.voting.scan(type, seqnosOf(this.config, type));
    const { view, errors } = this.#presence.state.groups[type];
    return groupOf(this.config, type).endpoints.map(({ name, seqno }) => {
      const { guid, count } = beats.get(seqno) ?? { guid: 0, count: 0 };
      return { name, seqno, guid, timestamp: guid + count, isControl: view?.control === seqno, isOk: !errors.includes(seqno) };
    });
  }

  /** True when the member has stopped in good order, or must halt. */
  async #turn(duties: Duties, elapsedSeconds: number): Promise<boolean> {
    const { world, secondMs } = this.#options.tool;
    const presence = this.#presence;
    const startMs = world.clock.monotonicMs();
    const beats = await presence.voting.scan("CSS", seqnosOf(this.config, "CSS"));
    this.#css = observe(this.#css, beats, elapsedSeconds);
    await presence.follow(beats);
    if (this.#hasStopped() || this.#fatal) return true;
    this.#checkCss();
    duties.reportHealth();
    await presence.write(this.#beat);
    if (this.#wasSeated) {
      this.lease.renew(startMs + (presence.diskCheckSeconds / 2) * secondMs);
      duties.follow(presence.state);
    }
    // CSS admits a process only after it has seen its heartbeat move.
    if (this.#beat.generation !== presence.state.generation || this.#beat.count === 1) presence.alarm.ring();
    this.#beat.generation = presence.state.generation;
    return false;
  }

  /** Throws if the member was expelled. */
  #hasStopped(): boolean {
    const { name, seqno } = this.endpoint;
    const group = this.#presence.state.groups[this.#options.type];
    const departure = group.departures[seqno];
    if (departure?.guid === this.#beat.guid) {
      if (isOrderly(departure.cause)) return true;
      throw memberErrors.halted(name, departure.detail ?? causes[departure.cause]);
    }
    const isSeated = seatOf(group, seqno)?.guid === this.#beat.guid;
    if (this.#wasSeated && !isSeated) throw memberErrors.halted(name, causes.silent);
    this.#wasSeated = isSeated;
    return !isSeated && this.#beat.stopRequest !== null;
  }

  #checkCss(): void {
    const { name, seqno } = this.endpoint;
    const isOwnDead = (this.#css[seqno]?.stillSeconds ?? 0) >= groupOf(this.config, "CSS").diskCheckSeconds;
    if (isOwnDead && this.#options.dcrIni.checkCssActive) throw memberErrors.halted(name, causes.cssLost);
    const isAnyAlive = Object.values(this.#css).some((css) => css?.beat.end === null && css.stillSeconds < stopSecondsMax);
    if (!isAnyAlive && this.#beat.stopRequest !== null) throw memberErrors.stopWithoutCss(name);
  }

  /** The last heartbeat is a proof for CSS, so it is written only after the last write to the shared disks has ended. */
  async #leave(end: MemberHeartbeat["end"]): Promise<void> {
    await this.lease.revoke();
    this.#beat.end = end;
    await this.#presence.write(this.#beat);
  }
}
