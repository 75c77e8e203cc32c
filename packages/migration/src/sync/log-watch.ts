/**
 * Notices that the source has reset its binlog or lost its end (SPEC.md S29). It then uses positions and GTIDs again, and new transactions
 * would pass for applied ones. Also notices a failover, after which the stream goes on whatever rows the new server has.
 */

import type { World } from "@skein/base";
import {
  type BinlogEvent,
  type Connection,
  compareBinlogFiles,
  comparePositions,
  firstOffset,
  formatPosition,
  type GtidSet,
  gtidSetSubtract,
  gtidSetUnion,
  logStatus,
  type MysqlEndpoint,
  mariadbGtidsByReading,
  openConnection,
  type Position,
  parseGtidSet,
} from "@skein/mysql";
import { logsReceived, replicatedChangeProblems } from "../check/replicated-changes.ts";
import { dmErrors, isServerFault } from "../errors.ts";
import { confirmTrail, type GaleraMark, galeraNode, readGaleraMark } from "../galera.ts";
import { createdSecondsOf, landmarkOf, readSourceLog, type SourceLog } from "../relay/source-log.ts";
import type { Landmark } from "../target/checkpoint-store.ts";
import { isWithoutBinlog } from "../target/target-errors.ts";
import { isLaterFile } from "./core/binlog-names.ts";
import { TrailReader } from "./core/galera-trail.ts";
import type { LogOrder } from "./core/log-order.ts";
import type { RowWarnings } from "./row-warnings.ts";
import { fileOfLossyCrash } from "./source-crash.ts";
import type { SourceLink } from "./source-link.ts";

export interface LogWatchOptions {
  readonly world: World;
  readonly endpoint: MysqlEndpoint;
  readonly source: SourceLink;
  readonly order: LogOrder;
  /** Of an earlier run, or of the copy. */
  readonly landmark: Landmark | null;
  readonly keep: (landmark: Landmark) => void;
  readonly applied: () => Position;
  readonly isMigrated: (schema: string, table: string) => boolean;
  /** The server that the run began on. */
  readonly owner: string;
  /** Called before the events of a new connection, if that is to another server. */
  readonly onMoved: () => void;
  readonly warnings: Pick<RowWarnings, "raise" | "withdraw">;
}

type LogPart = "before" | "through";
/** If the landmark's file is purged, only GTIDs can show a reset since then. */
type FileFate = "kept" | "purged" | "replaced";
type Stream = AsyncIterable<readonly BinlogEvent[]>;

const pollMs = 1000;
const pollsPerRoleCheck = 5;
const warningKey = "failover";

export class LogWatch {
  readonly #options: LogWatchOptions;
  #landmark: Landmark | null;
  #isUnchecked = false;
  /** The Galera node that the run began on. */
  #firstNode: string | undefined;
  #trailReader: TrailReader | null = null;
  /** Applied before another server took the source's place, and not yet seen there. */
  #unconfirmed: GtidSet | null = null;

  constructor(options: LogWatchOptions) {
    this.#options = options;
    this.#landmark = options.landmark;
  }

  /** Throws 36155 unless the source's binlog continues the one that was last seen, and has the copy's `watermarks`. */
  async check(watermarks: readonly Position[], signal: AbortSignal): Promise<void> {
    const { world, endpoint } = this.#options;
    const known = this.#landmark;
    const log = await readSourceLog(world, endpoint, signal);
    const now = await landmarkOf(world, log, signal);
    if (now === undefined) return;
    const beyond = watermarks.filter((mark) => comparePositions(mark, { file: now.file, offset: now.sizeBytes, gtidSet: null }) > 0);
    const files = known?.owner === log.owner ? await this.#fateOfFiles(log, known, now, signal) : "kept";
    const isOutside = ({ file }: Position) => files === "replaced" || (file !== "" && compareBinlogFiles(file, known?.file ?? "") <= 0);
    const outside = files === "kept" ? [] : [this.#options.applied(), ...watermarks].filter(isOutside);
    await this.#refuseReuse(outside, log, "before", signal);
    await this.#refuseReuse(beyond, log, "through", signal);
    // Before the new landmark is kept, since no later run notices the change.
    const galera = await this.#checkGalera(log.owner, outside.length > 0 ? files : "kept", signal);
    if (known?.owner === log.owner) {
      await this.#warnOfReceived(known, log, signal);
      const crashed = await fileOfLossyCrash(world, log, known, this.#options.isMigrated, signal);
      if (crashed !== null) this.#options.warnings.raise("crashed", () => dmErrors.sourceCrashed([crashed]));
    } else if (known !== null) await this.#warnOfFailover(known, log, watermarks, signal);
    this.#note({ ...now, galera });
  }

  /** Call when the stream opens another connection to the source. */
  noteReconnect(): void {
    this.#isUnchecked = true;
  }

  /** Holds back the events of a new connection until the binlog is checked. */
  async *checked(stream: Stream, signal: AbortSignal): Stream {
    for await (const events of stream) {
      if (this.#isUnchecked) {
        this.#isUnchecked = false;
        await this.check([], signal);
        const now = this.#landmark;
        if (now !== null && (now.owner !== this.#options.owner || now.galera?.name !== this.#firstNode)) this.#options.onMoved();
      }
      if (this.#trailReader !== null && this.#landmark !== null) {
        for (const event of events) this.#trailReader.read(event);
        this.#note(this.#landmark);
      }
      yield events;
    }
  }

  /** Keeps the landmark near the end of the binlog. */
  async watch(signal: AbortSignal): Promise<never> {
    const { world, source } = this.#options;
    for (let polls = 0; ; polls++) {
      await world.clock.sleep(pollMs, signal);
      try {
        const status = await logStatus(await source.get(signal), signal);
        this.#confirm(status?.["Executed_Gtid_Set"] ?? "");
        const [known, sizeBytes] = [this.#landmark, Number(status?.["Position"])];
        if (known !== null && known.createdSeconds !== 0 && known.file === status?.["File"] && known.sizeBytes <= sizeBytes)
          this.#note({ ...known, sizeBytes });
        else await this.check([], signal);
        if (polls % pollsPerRoleCheck === 0) await this.#warnOfUnlogged(signal);
      } catch (error) {
        signal.throwIfAborted();
        // The stream decides whether the source is lost.
        if (!isServerFault(error) || dmErrors.logReset.is(error) || dmErrors.renumberedGtids.is(error)) throw error;
        // MariaDB turns its binlog off when it cannot begin a new file, and the stream just falls silent.
        if (isWithoutBinlog(error)) throw error;
        world.log.debug("the source's binlog is checked later", { error });
      }
    }
  }

  /** Throws 36203 if the source is another node of the cluster, or has another node's files, and the task's GTIDs mean something else there. */
  async #checkGalera(owner: string, files: FileFate, signal: AbortSignal): Promise<GaleraMark | undefined> {
    const { world, endpoint, order, warnings } = this.#options;
    const source = await this.#options.source.get(signal);
    const node = order.by === "gtid" && source.flavor === "mariadb" ? await galeraNode(source, signal) : null;
    const [knownOwner, known] = [this.#landmark?.owner, this.#landmark?.galera];
    if (node === null) {
      this.#trailReader = null;
      return undefined;
    }
    const isSameNode = knownOwner === owner && (known?.name ?? node.name) === node.name;
    const isSameCluster = known?.cluster === node.cluster;
    if (!isSameNode || files !== "kept") {
      const isConfirmed = isSameCluster && (await confirmTrail(world, endpoint, known, node, signal));
      // After a state transfer it numbers on from where it left, without the transactions that it missed.
      if (isSameCluster && isSameNode && !isConfirmed && files === "replaced" && node.domain === null)
        throw dmErrors.logReset([formatPosition(this.#options.applied())]);
      const present = isSameNode ? `${node.name} (with other files)` : node.name;
      if (knownOwner === owner) warnings.raise("replaced", () => dmErrors.sourceReplaced([known?.name ?? owner, present]));
    }
    const mark = isSameCluster ? { ...known, name: node.name } : await readGaleraMark(world, endpoint, source, signal);
    if (!isSameCluster || this.#trailReader === null) this.#trailReader = mark === undefined ? null : new TrailReader(mark.trail);
    this.#firstNode ??= node.name;
    return mark;
  }

  /** A source may become a replica at any time, and its binlog then just falls silent. */
  async #warnOfUnlogged(signal: AbortSignal): Promise<void> {
    const { source, warnings } = this.#options;
    const problems = await replicatedChangeProblems(await source.get(signal), signal);
    if (problems.some(({ severity }) => severity === "fail")) warnings.raise("unlogged", () => dmErrors.receivedUnlogged([]));
    await this.#warnOfImported(signal);
  }

  /** Importing a dump adds GTIDs that no binlog has. A relay may still bring purged ones, but only from earlier files. */
  async #warnOfImported(signal: AbortSignal): Promise<void> {
    const { source, warnings, order, applied } = this.#options;
    const { gtidSet } = applied();
    if (order.by !== "gtid" || gtidSet?.flavor !== "mysql") return;
    const { rows } = await (await source.get(signal)).query("SELECT @@GLOBAL.gtid_purged", signal);
    const missing = gtidSetSubtract(parseGtidSet(rows[0]?.[0] ?? "", "mysql"), gtidSet);
    if (missing.isEmpty) warnings.withdraw("imported");
    else if (applied().file === this.#landmark?.file) warnings.raise("imported", () => dmErrors.importedUnlogged([missing.toString()]));
  }

  /** The source may have been a replica, and been promoted again, while nobody looked. */
  async #warnOfReceived(known: Landmark, { unlogged, flavor }: SourceLog, signal: AbortSignal): Promise<void> {
    const { world, endpoint, warnings } = this.#options;
    if (gtidSetSubtract(parseGtidSet(unlogged, flavor), parseGtidSet(known.unlogged ?? unlogged, flavor)).isEmpty) return;
    await using source = await openConnection(world, endpoint, { mode: "text", signal });
    // Otherwise they were filtered out, or their files were purged.
    if (!(await logsReceived(source, signal))) warnings.raise("unlogged", () => dmErrors.receivedUnlogged([]));
  }

  /** GTIDs do not show a replica's filters, skipped transactions or writes of its own, nor what was applied ahead of the checkpoint. */
  async #warnOfFailover(known: Landmark, log: SourceLog, watermarks: readonly Position[], signal: AbortSignal): Promise<void> {
    const { world, endpoint, warnings } = this.#options;
    warnings.raise("replaced", () => dmErrors.sourceReplaced([known.owner, log.owner]));
    // The copy has brought transactions that replication has yet to pass.
    const sets = [this.#options.applied(), ...watermarks].flatMap(({ gtidSet }) => gtidSet ?? []);
    if (log.flavor !== "mysql" || sets.length === 0) return;
    await using source = await openConnection(world, endpoint, { mode: "text", signal });
    const applied = sets.reduce((all, set) => gtidSetUnion(all, set));
    const gtids = gtidSetSubtract(applied, await spentGtids(source, log, "through", signal));
    this.#unconfirmed = gtids.isEmpty ? null : gtids;
    if (gtids.isEmpty) warnings.withdraw(warningKey);
    else warnings.raise(warningKey, () => dmErrors.lostInFailover([gtids.toString()]));
  }

  /** A promoted replica may still be applying what it had received. */
  #confirm(executed: string): void {
    if (this.#unconfirmed === null || !gtidSetSubtract(this.#unconfirmed, parseGtidSet(executed, "mysql")).isEmpty) return;
    this.#options.warnings.withdraw(warningKey);
    this.#unconfirmed = null;
  }

  #note(landmark: Landmark): void {
    const [{ galera }, trail] = [landmark, this.#trailReader?.trail];
    this.#landmark = galera === undefined || trail === undefined ? landmark : { ...landmark, galera: { ...galera, trail } };
    this.#options.keep(this.#landmark);
  }

  async #fateOfFiles(log: SourceLog, known: Landmark, now: Landmark, signal: AbortSignal): Promise<FileFate> {
    if (!(await this.#continues(log, known, now, signal))) return "replaced";
    return this.#options.order.by === "file" || log.files.some(({ file }) => file === known.file) ? "kept" : "purged";
  }

  /** For positions that the source's files do not have. A binlog may be reset safely if the GTIDs are carried over. */
  async #refuseReuse(positions: readonly Position[], log: SourceLog, part: LogPart, signal: AbortSignal): Promise<void> {
    const [first] = positions;
    if (first !== undefined && (this.#options.order.by === "file" || (await this.#reuses(positions, log, part, signal))))
      throw dmErrors.logReset([formatPosition(first)]);
  }

  async #continues(log: SourceLog, known: Landmark, now: Landmark, signal: AbortSignal): Promise<boolean> {
    const same = log.files.find(({ file }) => file === known.file);
    // Purged, unless the binlog has a new name, under which MariaDB numbers its GTIDs from 1 again.
    if (same === undefined) return isLaterFile(known.file, now.file);
    // A crash may take away an end that was not durable yet, and that no replica was sent.
    const applied = this.#options.applied();
    if (applied.file === known.file && same.sizeBytes < Math.min(known.sizeBytes, applied.offset)) return false;
    const createdSeconds =
      same.file === now.file ? now.createdSeconds : await createdSecondsOf(this.#options.world, log, same.file, signal);
    return createdSeconds === known.createdSeconds || createdSeconds === 0 || known.createdSeconds === 0;
  }

  /**
   * Whether the positions have GTIDs of the source's own that are not among those before or through its present binlog. GTIDs of other
   * servers keep their meaning.
   */
  async #reuses(positions: readonly Position[], log: SourceLog, part: LogPart, signal: AbortSignal): Promise<boolean> {
    const source = await this.#options.source.get(signal);
    // The nodes of a Galera cluster may share a server id, and each has its own files.
    if ((await galeraNode(source, signal)) !== null) return false;
    const spent = await spentGtids(source, log, part, signal);
    return positions.some(({ gtidSet }) => gtidSet !== null && hasOwn(gtidSetSubtract(gtidSet, spent), log.owner));
  }
}

async function spentGtids(source: Connection, { flavor, files }: SourceLog, part: LogPart, signal: AbortSignal) {
  if (flavor === "mariadb" && part === "before")
    return await mariadbGtidsByReading(source, { file: files[0]?.file ?? "", offset: firstOffset }, signal);
  const name = flavor === "mariadb" ? "gtid_binlog_state" : part === "before" ? "gtid_purged" : "gtid_executed";
  return parseGtidSet((await source.query(`SELECT @@GLOBAL.${name}`, signal)).rows[0]?.[0] ?? "", flavor);
}

function hasOwn(set: GtidSet, owner: string): boolean {
  return set.flavor === "mysql"
    ? set.sources.some((source) => source.startsWith(owner))
    : set.gtids.some(({ server }) => `${server}` === owner);
}
