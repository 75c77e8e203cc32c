/**
 * Turns the surviving member into a placement driver of its own.
 *
 *   request ─▶ write DR_PROMOTE ─▶ restart ─▶ etcd drops the other members ─▶ raise ids and timestamps ─▶ remove DR_PROMOTE ─▶ campaign
 *
 * Every start finishes a DR_PROMOTE that it finds, so after a crash the member never leads with its outdated counters.
 */
import type { World } from "@skein/base";
import { type MemberStore, type Metastore, type Operation, textOf } from "@skein/metastore";
import type { PdConfig } from "../server/config/process-config.ts";
import { api, type HttpRoute, json, refusal } from "../server/http-routes.ts";
import { leaderKey } from "../server/leadership.ts";
import { clusterIdKey, u64Bytes, u64Of } from "../server/metadata.ts";
import { idKey } from "../tso/id-allocator.ts";
import { nsPerMs, timestampKey } from "../tso/tso-driver.ts";
import { otherCentre, type Plan, promotionPlan, sidesOf, withOwnFailures } from "./core/plan.ts";
import { type Evidence, evidenceKey, type FailoverRecord, type FailoverRequest, newRecord, nextStep, recordKey } from "./core/record.ts";
import { evidenceOf, idMargin, type RosterFile, timestampFloorMs } from "./core/roster.ts";
import { failoverErrors } from "./errors.ts";
import { checkSides } from "./probe.ts";
import { requestOf } from "./request.ts";

/** The content of DR_PROMOTE. */
interface Intent {
  readonly evidence: Evidence;
  readonly timestampFloorMs: number;
  /** Null after `--force-new-cluster`, which recovers only the quorum. */
  readonly promotion: FailoverRecord | null;
}

const quorumWaitMs = 2000;
const fileBytesMax = 16 * 1024 * 1024;

export class QuorumRecovery {
  readonly #world: World;
  readonly #config: PdConfig;
  readonly #restart: () => void;
  readonly #statePath: string;
  readonly #intentPath: string;
  #isRequested = false;

  constructor(world: World, config: PdConfig, restart: () => void) {
    this.#world = world;
    this.#config = config;
    this.#restart = restart;
    this.#statePath = `${config.dataDir}/DR_STATE`;
    this.#intentPath = `${config.dataDir}/DR_PROMOTE`;
  }

  /** Whether this member runs an etcd and has taken part in DR Auto-Sync. */
  async isPossible(): Promise<boolean> {
    const { disk } = this.#world;
    return (await disk.stat(this.#statePath)) !== null && (await disk.stat(`${this.#config.dataDir}/member/wal`)) !== null;
  }

  /** `store` is null while the member still waits for a quorum to start with. Both routes answer null if there is a quorum. */
  routes(store: Metastore | null): readonly HttpRoute[] {
    const route = (path: string, act: (intent: Intent) => Promise<void>): HttpRoute => ({
      method: "POST",
      path: `${api}/dr/${path}`,
      isEarly: true,
      isLocal: true,
      handle: async (request) => {
        const wanted = requestOf(request);
        if (store !== null && (await this.#hasQuorum(store))) return json(null);
        const { plan, intent } = await this.#plan(wanted);
        if (this.#isRequested) throw refusal(503, "the placement driver is recovering its quorum");
        await act(intent);
        return json(plan);
      },
    });
    return [route("quorum/plan", async () => {}), route("quorum", (intent) => this.#request(intent))];
  }

  /** Call before the metadata is opened. `openAlone` opens it as a cluster of one member. False if there was nothing to do. */
  async finish(openAlone: () => Promise<MemberStore>): Promise<boolean> {
    const { disk, log } = this.#world;
    const intent = (await this.#read<Intent>(this.#intentPath)) ?? (await this.#intentOfFlag());
    if (intent === null) return false;
    log.warn("recovering the quorum: all other members are removed", { name: this.#config.name });
    await using member = await openAlone();
    await repairMetadata(member.store, intent);
    await disk.remove(this.#intentPath);
    await disk.syncFolder(this.#config.dataDir);
    return true;
  }

  async #intentOfFlag(): Promise<Intent | null> {
    const known = this.#config.forceNewCluster && (await this.isPossible()) ? await this.#lastKnown() : null;
    if (known === null || known.file.members.length <= 1) return null;
    await this.#world.disk.writeFileAtomic(this.#intentPath, JSON.stringify(known.intent));
    return known.intent;
  }

  async #request(intent: Intent): Promise<void> {
    this.#isRequested = true;
    try {
      await this.#world.disk.writeFileAtomic(this.#intentPath, JSON.stringify(intent));
    } catch (error) {
      this.#isRequested = false;
      throw error;
    }
    this.#restart();
  }

  /** A slow quorum is mistaken for none, but then another member answers and the plan is refused. */
  async #hasQuorum(store: Metastore): Promise<boolean> {
    const late = Promise.withResolvers<boolean>();
    const timer = this.#world.clock.timer(quorumWaitMs, () => late.resolve(false));
    const read = store.get(clusterIdKey).then(Boolean, () => false);
    return await Promise.race([read, late.promise]).finally(() => timer.cancel());
  }

  async #plan(wanted: FailoverRequest): Promise<{ readonly plan: Plan; readonly intent: Intent }> {
    const { name } = this.#config;
    const known = await this.#lastKnown();
    if (known?.file.members.length === 1) throw refusal(503, `${name} cannot read its metadata yet`);
    if (known === null || known.file.state === "majority")
      throw failoverErrors.refused([
        `${name} has no quorum and no record of DR Auto-Sync being on; start the other pd-servers, or restart it once with --force-new-cluster`,
      ]);
    const { file, intent } = known;
    const other = otherCentre(file, wanted.centre);
    const request = withOwnFailures(file.stores, other, wanted);
    const sides = sidesOf(file.stores, other, request);
    const lostMembers = file.members.filter((member) => member.name !== name);
    await checkSides(this.#world, sides, lostMembers);
    const promotion = newRecord("promote", request, intent.evidence, this.#world.clock.nowMs());
    const plan = promotionPlan(promotion, other, sides);
    const step = `Make ${name} the only pd-server, removing ${lostMembers.map((member) => member.name).join(", ")} for good`;
    return { plan: { ...plan, steps: [step, ...plan.steps] }, intent: { ...intent, promotion } };
  }

  async #lastKnown(): Promise<{ readonly file: RosterFile; readonly intent: Intent } | null> {
    const stat = await this.#world.disk.stat(this.#statePath);
    const file = await this.#read<RosterFile>(this.#statePath);
    if (stat === null || file === null || !Array.isArray(file.members)) return null;
    const nowMs = this.#world.clock.nowMs();
    const floorMs = timestampFloorMs(file.timestamp_ms, stat.modifiedMs, nowMs);
    return { file, intent: { evidence: evidenceOf(file, nowMs), timestampFloorMs: floorMs, promotion: null } };
  }

  async #read<T>(path: string): Promise<T | null> {
    if ((await this.#world.disk.stat(path)) === null) return null;
    const bytes = await this.#world.disk.readFile(path, { limitBytes: fileBytesMax });
    try {
      return JSON.parse(new TextDecoder().decode(bytes)) as T;
    } catch (error) {
      throw failoverErrors.unreadableFile([path], error);
    }
  }
}

/** Repeating it only skips more ids. */
async function repairMetadata(store: Metastore, intent: Intent): Promise<void> {
  const numberAt = async (key: string) => u64Of(key, (await store.get(key))?.value ?? null);
  const root = `/pd/${await numberAt(clusterIdKey)}`;
  const put = (key: string, value: string | Uint8Array): Operation => ({ op: "put", key: `${root}/${key}`, value });
  const success: Operation[] = [
    { op: "delete", select: { prefix: leaderKey(root) } },
    put(idKey, u64Bytes((await numberAt(`${root}/${idKey}`)) + idMargin)),
    put(evidenceKey, JSON.stringify(intent.evidence)),
  ];
  const floorNs = BigInt(intent.timestampFloorMs) * nsPerMs;
  if (floorNs > (await numberAt(`${root}/${timestampKey}`))) success.push(put(timestampKey, u64Bytes(floorNs)));
  const stored = await store.get(`${root}/${recordKey}`);
  const earlier = stored === null ? null : (JSON.parse(textOf(stored)) as FailoverRecord);
  const isUnderWay = earlier?.action === "promote" && earlier.error === null && nextStep(earlier) !== null;
  if (intent.promotion !== null && !isUnderWay) success.push(put(recordKey, JSON.stringify(intent.promotion)));
  await store.txn({ success });
}
