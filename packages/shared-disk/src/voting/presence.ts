import type { DcrIni } from "../config/dcr-ini.ts";
import type { Tool } from "../config/tool.ts";
import { type Endpoint, endpointOf, type GroupType, groupOf, hostOf } from "../dcr/core/cluster-config.ts";
import { type ClusterState, isNewer } from "../dcr/core/cluster-state.ts";
import { dcrErrors } from "../dcr/errors.ts";
import { ownIdentity } from "../dcr/process-identity.ts";
import { Registry } from "../dcr/registry.ts";
import { Alarm } from "./alarm.ts";
import type { CssHeartbeat, Heartbeat } from "./core/heartbeat.ts";
import { Doorbell } from "./doorbell.ts";
import { votingErrors } from "./errors.ts";
import { VotingFile } from "./voting-file.ts";

interface Parts {
  readonly type: GroupType;
  readonly endpoint: Endpoint;
  readonly registry: Registry;
  readonly voting: VotingFile;
  readonly state: ClusterState;
  /** The guid that the region held before. */
  readonly predecessor: number | undefined;
}

/** A longer gap between two reads means that the reader or the storage stalled, which is not the writers' fault. */
const gapSecondsMax = 2;

/** Refuses a node that is not admitted, or whose region belongs to a running process. Writes nothing. */
export async function openPresence(tool: Tool, { dcrPaths, seqno }: DcrIni, type: GroupType): Promise<Presence> {
  await using opened = new AsyncDisposableStack();
  const registry = opened.use(await Registry.open(tool, dcrPaths));
  const state = await registry.latestState();
  const group = groupOf(state.config, type);
  const endpoint = endpointOf(state.config, type, seqno);
  if (endpoint === undefined)
    throw (await registry.pending(state))?.seqno === seqno ? votingErrors.notAdmitted(seqno) : votingErrors.unknownSeqno(seqno, group.name);
  const voting = opened.use(await VotingFile.open(tool, state.config));
  const predecessor = (await voting.read(type, seqno))?.guid;
  const owner = await voting.owner(type, seqno, group.diskCheckSeconds);
  if (owner) throw votingErrors.regionOwned(seqno, owner.pid, owner.hostName);
  opened.move();
  return new Presence(tool, { type, endpoint, registry, voting, state, predecessor });
}

/** What dmcss, dmasmsvr and dmserver have in common: a region of the voting file, and a loop that follows the decided state. */
export class Presence implements AsyncDisposable {
  readonly endpoint: Endpoint;
  readonly registry: Registry;
  readonly voting: VotingFile;
  /** Starts the next turn at once. */
  readonly alarm: Alarm;
  state: ClusterState;
  readonly #tool: Tool;
  readonly #parts: Parts;
  readonly #doorbell: Doorbell;
  #lastNews = "";

  constructor(tool: Tool, parts: Parts) {
    this.#tool = tool;
    this.#parts = parts;
    this.endpoint = parts.endpoint;
    this.registry = parts.registry;
    this.voting = parts.voting;
    this.state = parts.state;
    this.alarm = new Alarm(tool.world.clock);
    this.#doorbell = new Doorbell(tool.world, this.alarm);
  }

  get diskCheckSeconds(): number {
    return groupOf(this.state.config, this.#parts.type).diskCheckSeconds;
  }

  async firstBeat(): Promise<Heartbeat> {
    const { world, pid, hostName } = this.#tool;
    const guid = world.random.u32() * 4096 + world.random.below(4096);
    return {
      guid,
      process: await ownIdentity(this.#tool),
      pid,
      hostName,
      count: 0,
      generation: this.state.generation,
      end: null,
      failure: null,
    };
  }

  /** Calls `turn` every second and on every ring, until it returns true. Disk errors are retried for half the group's tolerance. */
  async loop(turn: (elapsedSeconds: number) => Promise<boolean>): Promise<void> {
    const { world, secondMs } = this.#tool;
    const seconds = () => world.clock.monotonicMs() / secondMs;
    let failingSince: number | undefined;
    for (let last = seconds(); ;) {
      const heard = this.alarm.rings;
      const start = seconds();
      try {
        if (await turn(Math.min(start - last, gapSecondsMax))) return;
        failingSince = undefined;
      } catch (error) {
        if (!dcrErrors.noMajority.is(error)) throw error;
        failingSince ??= start;
        if (seconds() - failingSince > this.diskCheckSeconds / 2) throw votingErrors.diskLost(this.endpoint.name, error.text.en);
      }
      last = start;
      await this.alarm.sleep(secondMs, heard);
    }
  }

  /** Throws if another process has taken the region. */
  async write(beat: Heartbeat): Promise<void> {
    const { type, endpoint, predecessor } = this.#parts;
    const stored = await this.voting.read(type, endpoint.seqno);
    if (stored && stored.guid !== beat.guid && stored.guid !== predecessor)
      throw votingErrors.regionOwned(endpoint.seqno, stored.pid, stored.hostName);
    beat.count++;
    const news = JSON.stringify({ ...beat, count: 0 });
    await this.voting.write(type, endpoint.seqno, { ...beat });
    if (news !== this.#lastNews) this.#doorbell.ring();
    this.#lastNews = news;
  }

  /** Loads the state that the CSS with the highest epoch has marked as decided. */
  async follow(beats: ReadonlyMap<number, CssHeartbeat | null>): Promise<void> {
    const [seqno, beat] = [...beats].sort(([, a], [, b]) => (b?.epoch ?? 0) - (a?.epoch ?? 0))[0] ?? [];
    if (seqno === undefined || !beat) return;
    if (isNewer({ epoch: beat.epoch, version: beat.decided }, this.state)) {
      const stored = await this.registry.stateOf(seqno);
      if (stored?.epoch === beat.epoch && stored.version === beat.decided) this.state = stored;
    }
    const host = hostOf(this.state.config, "CSS", seqno);
    const isSelf = this.#parts.type === "CSS" && seqno === this.endpoint.seqno;
    const credential = { claim: { role: "member" }, keyOf: () => this.registry.cssKey(seqno) };
    if (beat.isControl && host !== "" && !isSelf) this.#doorbell.attach({ host, port: beat.port }, credential);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#doorbell[Symbol.asyncDispose]();
    await this.voting[Symbol.asyncDispose]();
    await this.registry[Symbol.asyncDispose]();
  }
}
