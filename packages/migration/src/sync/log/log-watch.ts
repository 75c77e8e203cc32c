/**
 * Notices that the source has reset its binlog or lost its end (SPEC.md S29). It then uses positions and GTIDs again, and new transactions
 * would pass for applied ones. Also notices a failover, after which the stream goes on whatever rows the new server has.
 */

import { isDeepStrictEqual } from "node:util";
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
import { logsReceived, replicatedChangeProblems } from "../../check/replicated-changes.ts";
import { dmErrors, isServerFault } from "../../errors.ts";
import { galeraNode } from "../../galera.ts";
import { createdSecondsOf, landmarkOf, readSourceLog, type SourceLog } from "../../relay/source-log.ts";
import type { Landmark } from "../../target/checkpoint-store.ts";
import { replacedKey } from "../../target/row-warning-store.ts";
import { isWithoutBinlog } from "../../target/target-errors.ts";
import { readServerDefaults, type ServerDefaults } from "../ddl/server-defaults.ts";
import type { RowWarnings } from "../guards/row-warnings.ts";
import type { SourceLink } from "../source-link.ts";
import { gapIn, isLaterFile } from "./core/binlog-names.ts";
import type { LogOrder } from "./core/log-order.ts";
import { type FileFate, NodeWatch } from "./node-watch.ts";
import { fileOfLossyCrash } from "./source-crash.ts";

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
  /** Its version and settings at that time, by which the run reads statements. */
  readonly defaults: ServerDefaults;
  /** Called before the events of a new connection, if that is to another server, or the server was upgraded or configured anew. */
  readonly onMoved: () => void;
  readonly warnings: Pick<RowWarnings, "raise" | "withdraw">;
}

type LogPart = "before" | "through";
type Stream = AsyncIterable<readonly BinlogEvent[]>;

const pollMs = 1000;
const pollsPerRoleCheck = 5;
const warningKey = "failover";
const refusals = [dmErrors.logReset, dmErrors.renumberedGtids, dmErrors.otherSource];

export class LogWatch {
  readonly #options: LogWatchOptions;
  #landmark: Landmark | null;
  #isUnchecked = false;
  readonly #nodes: NodeWatch;
  /** Applied before another server took the source's place, and not yet seen there. */
  #unconfirmed: GtidSet | null = null;

  constructor(options: LogWatchOptions) {
    this.#options = options;
    this.#landmark = options.landmark;
    this.#nodes = new NodeWatch(options);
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
    await this.#nodes.check(known, log, outside.length > 0 ? files : "kept", signal);
    if (known?.owner === log.owner) {
      await this.#warnOfReceived(known, log, signal);
      const hasItsFiles = known.galera === undefined || known.galera.name === this.#nodes.mark?.name;
      const crashed = hasItsFiles ? await fileOfLossyCrash(world, log, known, this.#options.isMigrated, signal) : null;
      if (crashed !== null) this.#options.warnings.raise("crashed", () => dmErrors.sourceCrashed([crashed]));
    } else if (known !== null) await this.#warnOfFailover(known, log, watermarks, signal);
    if (known === null) await this.#warnOfUnloggedDomain(log, signal);
    if (known === null || known.owner === log.owner) this.#warnOfGap(log);
    this.#note(now);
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
        const hasMoved = now !== null && (now.owner !== this.#options.owner || this.#nodes.hasMoved);
        if (hasMoved || (await this.#hasOtherDefaults(signal))) this.#options.onMoved();
      }
      if (this.#nodes.read(events) && this.#landmark !== null) this.#note(this.#landmark);
      yield events;
    }
  }

  async #hasOtherDefaults(signal: AbortSignal): Promise<boolean> {
    const { world, endpoint, defaults } = this.#options;
    // The run's own connection may not know yet that it is broken.
    await using source = await openConnection(world, endpoint, { mode: "text", signal });
    return !isDeepStrictEqual(await readServerDefaults(source, signal), defaults);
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
        if (!isServerFault(error) || refusals.some((refusal) => refusal.is(error))) throw error;
        // MariaDB turns its binlog off when it cannot begin a new file, and the stream just falls silent.
        if (isWithoutBinlog(error)) throw error;
        world.log.debug("the source's binlog is checked later", { error });
      }
    }
  }

  #warnOfGap({ files }: SourceLog): void {
    const { applied, warnings } = this.#options;
    const names = files.map(({ file }) => file);
    const gap = gapIn(names, applied().file);
    if (gap !== null) warnings.raise("gap", () => dmErrors.binlogGap(gap));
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

  /** A start position may come from the source's former primary. MariaDB ignores a domain in it that its own binlog has never had. */
  async #warnOfUnloggedDomain({ unlogged, flavor }: SourceLog, signal: AbortSignal): Promise<void> {
    const { world, endpoint, warnings, order, applied } = this.#options;
    const start = applied().gtidSet;
    if (order.by !== "gtid" || flavor !== "mariadb" || start?.flavor !== "mariadb" || unlogged === "") return;
    await using source = await openConnection(world, endpoint, { mode: "text", signal });
    const logged = (await source.query("SELECT @@GLOBAL.gtid_binlog_pos", signal)).rows[0]?.[0] ?? "";
    const has = (set: GtidSet, wanted: number) => set.flavor === "mariadb" && set.gtids.some(({ domain }) => domain === wanted);
    const [missed, own] = [gtidSetSubtract(parseGtidSet(unlogged, flavor), start), parseGtidSet(logged, flavor)];
    if (start.gtids.some(({ domain }) => has(missed, domain) && !has(own, domain)))
      warnings.raise("unlogged", () => dmErrors.receivedUnlogged([]));
  }

  /** GTIDs do not show a replica's filters, skipped transactions or writes of its own, nor what was applied ahead of the checkpoint. */
  async #warnOfFailover(known: Landmark, log: SourceLog, watermarks: readonly Position[], signal: AbortSignal): Promise<void> {
    const { world, endpoint, warnings } = this.#options;
    warnings.raise(replacedKey, () => dmErrors.sourceReplaced([known.owner, log.owner]));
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
    this.#landmark = { ...landmark, galera: this.#nodes.mark };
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
