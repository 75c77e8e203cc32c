import { assert, causeText } from "@skein/base";
import type { Tool } from "../config/tool.ts";
import { type DscError, errors } from "../errors.ts";
import type { Place } from "./core/layout.ts";
import { dcrErrors } from "./errors.ts";
import { findDisks, hungDataDisks } from "./find-disks.ts";
import { type Header, inspectDisk, type Stored, SystemDisk } from "./system-disk.ts";

interface Copy {
  readonly disk: SystemDisk;
  readonly header: Header;
  /** Calls that the majority did not wait for. The disk gets no new ones until they end, which keeps its writes in order. */
  overdue: number;
}

/** With `any`, the set can only be read, and may give outdated records. It is for rescuing a cluster that has lost its majority. */
export type Quorum = "majority" | "any";

const stragglerMs = 250;
const idleMs = 3000;
const rescanMs = { healthy: 10_000, degraded: 1000 };
/** More than the writes that a dead process can have left on a minority of the disks. */
const sequenceGap = 10_000;

/** Records on one disk, or on a majority of 3 or 5 DCRV disks. Replaced disks are picked up while it is open. */
export class DiskSet implements AsyncDisposable {
  readonly name: string;
  readonly header: Header;
  readonly #tool: Tool;
  readonly #quorum: Quorum;
  readonly #copies = new Map<number, Copy>();
  readonly #sequences = new Map<number, number>();
  #scannedMs = 0;
  /** Of the last call or finished scan. */
  #usedMs = 0;
  #scanning: Promise<void> | undefined;
  #isDegraded = false;

  private constructor(tool: Tool, name: string, header: Header, quorum: Quorum) {
    this.#quorum = quorum;
    this.#tool = tool;
    this.name = name;
    this.header = header;
  }

  static async open(tool: Tool, paths: readonly string[], kind: "DCR" | "VOTE", quorum: Quorum = "majority"): Promise<DiskSet> {
    const found = (await Promise.all(paths.map((path) => disksAt(tool, path, kind)))).flat();
    const [first] = found;
    if (first === undefined) throw dcrErrors.notInitialized(paths.join());
    const foreign = found.find(({ header }) => header.setId !== first.header.setId);
    if (foreign) throw dcrErrors.twoClusters(first.path, foreign.path);
    const set = new DiskSet(tool, paths.join(), first.header, quorum);
    if (set.count === 1) await set.#adopt(first.path, first.header);
    else await set.#rescan();
    return set;
  }

  get count(): number {
    return this.header.count;
  }

  get present(): Header[] {
    return [...this.#copies.values()].map(({ header }) => header);
  }

  get hasMajority(): boolean {
    return this.#isMajority(this.#copies.size);
  }

  /** Whether a disk has taken the place of another, which no set uses any more. */
  static replaces(newer: Header | null, older: Header): boolean {
    return newer?.setId === older.setId && newer.index === older.index && newer.incarnation > older.incarnation;
  }

  /** Looks at the disks again. An open disk may still take records although a new process would not recognize it. */
  async problem(): Promise<DscError | null> {
    if (this.count === 1) {
      const { path } = (this.#copies.get(0) as Copy).disk;
      const found = await inspectDisk(this.#tool, path).catch(() => null);
      return found?.header?.setId === this.header.setId ? null : dcrErrors.labelLost(path);
    }
    await this.#scanning;
    await this.#startScan();
    const paths = [...this.#copies.values()].map(({ disk }) => disk.path).toSorted();
    if (paths.length < this.count) return dcrErrors.needsRecovery(paths.length, this.count, paths.join(", "));
    const hung = hungDataDisks(this.#tool);
    return hung.length > 0 ? dcrErrors.diskHangs(hung.join(", ")) : null;
  }

  async read<Value>(place: Place): Promise<Value | null> {
    return (await this.newest<Value>(place))?.value ?? null;
  }

  async newest<Value>(place: Place): Promise<Stored<Value> | undefined> {
    const copies = await this.#onMajority((disk) => disk.read<Value>(place));
    return copies.filter((copy) => copy !== null).sort((a, b) => b.sequence - a.sequence)[0];
  }

  async write(place: Place, value: unknown): Promise<void> {
    assert(this.#quorum === "majority", "only a majority is written");
    const stored = this.count === 1 ? 0 : ((await this.newest(place))?.sequence ?? 0);
    const sequence = Math.max(stored, this.#sequences.get(place.offset) ?? stored + sequenceGap) + 1;
    this.#sequences.set(place.offset, sequence);
    await this.#onMajority((disk) => disk.write(place, { sequence, value }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#scanning;
    await Promise.allSettled(this.#copies.values().map(({ disk }) => disk[Symbol.asyncDispose]()));
  }

  async #onMajority<Result>(call: (disk: SystemDisk) => Promise<Result>): Promise<Result[]> {
    if (this.#wasIdle()) await this.#startScan();
    else this.#rescanIfDue();
    const results: Result[] = [];
    const running = new Map<Copy, Promise<unknown>>();
    const hasMajority = Promise.withResolvers<void>();
    let failure: string | undefined;
    const attempt = async (copy: Copy) => {
      if (this.#isMajority(results.push(await call(copy.disk)))) hasMajority.resolve();
    };
    for (const copy of this.#copies.values().filter(({ overdue }) => overdue === 0)) {
      const ended = attempt(copy).catch((error: unknown) => (failure = `${copy.disk.path}: ${causeText(error)}`));
      running.set(
        copy,
        ended.then(() => running.delete(copy)),
      );
    }
    await Promise.race([Promise.all(running.values()), hasMajority.promise]);
    if (results.length < this.count) await this.#awaitStragglers(running);
    if (results.length === this.count) this.#isDegraded = false;
    else this.#degrade(results.length, failure ?? this.#absence());
    return results;
  }

  async #awaitStragglers(running: ReadonlyMap<Copy, Promise<unknown>>): Promise<void> {
    const timeout = Promise.withResolvers<void>();
    const timer = this.#tool.world.clock.timer(stragglerMs, timeout.resolve);
    await Promise.race([Promise.all(running.values()), timeout.promise]);
    timer.cancel();
    for (const [copy, ended] of running) {
      copy.overdue++;
      void ended.then(() => copy.overdue--);
    }
  }

  #isMajority(diskCount: number): boolean {
    return diskCount > this.count / 2;
  }

  #absence(): string {
    const late = [...this.#copies.values()].filter(({ overdue }) => overdue > 0).map(({ disk }) => disk.path);
    return late.length > 0 ? `${late.join(", ")}: no answer` : "missing";
  }

  /** Throws without a quorum. */
  #degrade(usableCount: number, reason: string): void {
    if (!this.#isDegraded) this.#tool.world.log.warn("a DCR or voting disk cannot be used", { reason });
    this.#isDegraded = true;
    if (this.#quorum === "any" ? usableCount === 0 : !this.#isMajority(usableCount))
      throw dcrErrors.noMajority(usableCount, this.count, reason);
  }

  /** An idle set has not followed replacements, and a lost disk may read as empty rather than fail. */
  #wasIdle(): boolean {
    const nowMs = this.#tool.world.clock.monotonicMs();
    const wasIdle = this.count > 1 && nowMs - this.#usedMs > idleMs;
    // Calls that arrive during the scan must wait for it too.
    if (!wasIdle) this.#usedMs = nowMs;
    return wasIdle;
  }

  #rescanIfDue(): void {
    const dueMs = this.#scannedMs + rescanMs[this.#isDegraded ? "degraded" : "healthy"];
    if (this.count === 1 || this.#scanning || this.#tool.world.clock.monotonicMs() < dueMs) return;
    void this.#startScan();
  }

  #startScan(): Promise<void> {
    this.#scanning ??= this.#rescan().finally(() => {
      this.#scanning = undefined;
    });
    return this.#scanning;
  }

  async #rescan(): Promise<void> {
    this.#scannedMs = this.#tool.world.clock.monotonicMs();
    const found = await findDisks(this.#tool, this.header.folders);
    for (const [index, { disk, header }] of this.#copies) {
      const now = found.find(({ path }) => path === disk.path)?.header;
      if (now?.setId !== header.setId || now.incarnation !== header.incarnation) this.#drop(index);
    }
    // A disk that cannot be opened stays missing until the next scan.
    for (const { path, header } of found) if (header?.setId === this.header.setId) await this.#adopt(path, header).catch(() => {});
    this.#usedMs = this.#tool.world.clock.monotonicMs();
  }

  async #adopt(path: string, header: Header): Promise<void> {
    const held = this.#copies.get(header.index)?.header;
    if (held !== undefined && !DiskSet.replaces(header, held)) return;
    const disk = await SystemDisk.open(this.#tool, path);
    this.#drop(header.index);
    this.#copies.set(header.index, { disk, header, overdue: 0 });
  }

  #drop(index: number): void {
    // Closing a failed disk may fail or hang as well.
    this.#copies
      .get(index)
      ?.disk[Symbol.asyncDispose]()
      .catch(() => {});
    this.#copies.delete(index);
  }
}

async function disksAt(tool: Tool, path: string, kind: "DCR" | "VOTE"): Promise<{ readonly path: string; readonly header: Header }[]> {
  const facts = await tool.world.disk.stat(path);
  if (facts === null) throw errors.notFound(path);
  const all = facts.kind === "folder" ? await findDisks(tool, [path]) : [await inspectDisk(tool, path)];
  const fitting = all.filter(({ label }) => label?.kind === kind || label?.kind === "DCRV");
  if (fitting.length === 0 && facts.kind !== "folder") throw dcrErrors.wrongDisk(path, `${kind.toLowerCase()}disk`);
  return fitting.flatMap(({ path, header }) => (header ? [{ path, header }] : []));
}
