/**
 * The engine on classic-level (LevelDB): one database, a family is the first byte of its keys, so that a batch over several
 * families is atomic and shares one write.
 */
import { type Clock, compareBytes, type Disk, isInRange, yieldToEventLoop } from "@skein/base";
import { ClassicLevel, type Iterator, type Snapshot } from "classic-level";
import { joined, type KeyWrites, unpacked } from "./core/packed-writes.ts";
import type {
  Batch,
  Engine,
  EngineReader,
  EngineSnapshot,
  EngineWrite,
  Family,
  KeyRange,
  PackedWrites,
  Pair,
  ReadTally,
  ScanOptions,
} from "./engine.ts";
import { LevelBatch } from "./level-batch.ts";
import { WriteAheadFiles } from "./write-ahead.ts";

const prefixes: Readonly<Record<Family, number>> = { default: 0x64, local: 0x6c, lock: 0x6b, write: 0x77 };

const empty = Buffer.alloc(0);

const scanPairsMax = 256;
const idleIteratorsMax = 64;
const clearKeysMax = 4096;
/** A large batch is built over several turns of the event loop. */
const turnWritesMax = 1024;
const headBlockBytes = 64 * 1024;
/** Now and then a jump takes more, to see whether the ranges have come near each other. */
const lookEvery = 8;
const lookPairs = 16;
/** For each range; more are jumped over. */
const passedMax = 8;

type Level = ClassicLevel<Buffer, Buffer>;

interface Bounds {
  readonly gte: Buffer;
  readonly lt: Buffer;
}

export interface ClassicEngineOptions {
  /** The disk that holds `path`, used to sync LevelDB's files directly. */
  readonly disk: Disk;
  readonly clock: Clock;
  /** A folder of the engine's own; made when it is missing. */
  readonly path: string;
  /** Bytes of the cache of blocks. Default 32 MiB. */
  readonly cacheBytes?: number;
  /** Bytes of writes that are held in memory before they become a table. Default 16 MiB. */
  readonly writeBufferBytes?: number;
}

const writeBufferBytesDefault = 16 * 1024 * 1024;
const encodings = { keyEncoding: "buffer", valueEncoding: "buffer" } as const;

/** Sharing with reading threads bypasses LevelDB's lock within a process. A second writer must still run into it. */
const openPaths = new Set<string>();

export async function openClassicEngine(options: ClassicEngineOptions): Promise<Engine> {
  const { writeBufferBytes = writeBufferBytesDefault } = options;
  const level: Level = new ClassicLevel(options.path, {
    ...encodings,
    multithreading: !openPaths.has(options.path),
    cacheSize: options.cacheBytes ?? 32 * 1024 * 1024,
    writeBufferSize: writeBufferBytes,
    maxOpenFiles: 512,
  });
  await level.open();
  openPaths.add(options.path);
  level.once("closed", () => openPaths.delete(options.path));
  const files = new WriteAheadFiles(options.disk, options.path, writeBufferBytes);
  try {
    await files.sync();
  } catch (error) {
    await level.close();
    throw error;
  }
  return new ClassicEngine(level, files, options.clock);
}

/** For a worker thread: reads the engine that this process has open at `path`. */
export async function openSharedEngine(path: string): Promise<Pick<Engine, "snapshot"> & AsyncDisposable> {
  const level: Level = new ClassicLevel(path, { ...encodings, multithreading: true, createIfMissing: false });
  await level.open();
  return { snapshot: () => new ClassicSnapshot(level, level.snapshot()), [Symbol.asyncDispose]: () => level.close() };
}

function keyOf(family: Family, key: Uint8Array): Buffer {
  const out = Buffer.allocUnsafe(key.length + 1);
  out[0] = prefixes[family];
  out.set(key, 1);
  return out;
}

function boundsOf(family: Family, { start, end }: KeyRange): Bounds {
  return { gte: keyOf(family, start), lt: end.length === 0 ? Buffer.from([prefixes[family] + 1]) : keyOf(family, end) };
}

function addTo(tally: ReadTally, entries: readonly (readonly [Buffer, Buffer | undefined])[]): void {
  let bytes = 0;
  for (const [key, value] of entries) bytes += key.length - 1 + (value?.length ?? 0);
  tally.bytes += bytes;
  tally.keys += entries.length;
}

class ClassicReader implements EngineReader {
  protected readonly level: Level;
  readonly #snapshot: Snapshot | undefined;

  constructor(level: Level, snapshot?: Snapshot) {
    this.level = level;
    this.#snapshot = snapshot;
  }

  get(family: Family, key: Uint8Array): Uint8Array | null {
    const at = keyOf(family, key);
    const value = this.#snapshot === undefined ? this.level.getSync(at) : this.level.getSync(at, { snapshot: this.#snapshot });
    return value ?? null;
  }

  async *scan(family: Family, range: KeyRange, options: ScanOptions = {}): AsyncGenerator<readonly Pair[], void, void> {
    const limit = options.limit ?? Number.POSITIVE_INFINITY;
    if (limit <= 0) return;
    const iterator: Iterator<Level, Buffer, Buffer> = this.level.iterator({
      ...boundsOf(family, range),
      reverse: options.reverse ?? false,
      values: options.keysOnly !== true,
      ...(Number.isFinite(limit) ? { limit } : {}),
      ...(this.#snapshot === undefined ? {} : { snapshot: this.#snapshot }),
    });
    try {
      for (;;) {
        const entries = await iterator.nextv(Math.min(scanPairsMax, limit));
        if (entries.length === 0) return;
        if (options.tally !== undefined) addTo(options.tally, entries);
        yield entries.map(([key, value]) => ({ key: key.subarray(1), value: value ?? empty }));
      }
    } finally {
      await iterator.close();
    }
  }

  /** Steps forward while the ranges are close together, and seeks otherwise: one iterator call costs about as much as ten pairs. */
  async heads(family: Family, ranges: readonly KeyRange[], limit: number): Promise<(readonly Pair[])[]> {
    const heads: Pair[][] = ranges.map(() => []);
    const bounds = ranges.map((range) => boundsOf(family, range));
    const [first, last] = [bounds[0], bounds.at(-1)];
    if (first === undefined || last === undefined) return heads;
    const iterator: Iterator<Level, Buffer, Buffer> = this.level.iterator({
      gte: first.gte,
      lt: last.lt,
      highWaterMarkBytes: headBlockBytes,
      ...(this.#snapshot === undefined ? {} : { snapshot: this.#snapshot }),
    });
    try {
      let entries: readonly [Buffer, Buffer | undefined][] = [];
      let at = 0;
      let size = 0;
      let jumps = 0;
      // Within the block: pairs skipped and ranges completed.
      let passed = 0;
      let ended = 0;
      for (const [index, { gte, lt }] of bounds.entries()) {
        const head = heads[index] as Pair[];
        while (head.length < limit) {
          const entry = entries[at];
          if (entry === undefined) {
            const isNear = ended > 1 && passed <= ended * passedMax;
            if (isNear) size = Math.min(size * 2, scanPairsMax);
            else size = ++jumps % lookEvery === 0 ? limit + lookPairs : limit + 1;
            if (!isNear && index > 0 && head.length === 0) iterator.seek(gte);
            entries = await iterator.nextv(size);
            if (entries.length === 0) return heads;
            [at, passed, ended] = [0, 0, 0];
            continue;
          }
          const [key, value] = entry;
          if (Buffer.compare(key, lt) >= 0) break;
          at++;
          if (Buffer.compare(key, gte) >= 0) head.push({ key: key.subarray(1), value: value ?? empty });
          else passed++;
        }
        ended++;
      }
      return heads;
    } finally {
      await iterator.close();
    }
  }
}

class ClassicSnapshot extends ClassicReader implements EngineSnapshot {
  readonly #held: Snapshot;
  /** Null once it is disposed of. */
  #idle: Iterator<Level, Buffer, Buffer>[] | null = [];

  constructor(level: Level, snapshot: Snapshot) {
    super(level, snapshot);
    this.#held = snapshot;
  }

  override scan(family: Family, range: KeyRange, options: ScanOptions = {}): AsyncGenerator<readonly Pair[], void, void> {
    const { limit, reverse, keysOnly, tally } = options;
    const isLookup = family === "write" && (limit === 1 || limit === 2) && reverse !== true && keysOnly !== true;
    return isLookup ? this.#lookUp(boundsOf(family, range), limit, tally) : super.scan(family, range, options);
  }

  /** Finding a key's newest version is the most frequent read. Reusing an iterator halves its cost. */
  async *#lookUp({ gte, lt }: Bounds, limit: number, tally: ReadTally | undefined): AsyncGenerator<readonly Pair[], void, void> {
    const iterator = this.#idle?.pop() ?? this.level.iterator({ snapshot: this.#held, highWaterMarkBytes: 2 ** 30 });
    iterator.seek(gte);
    const following = await iterator.nextv(limit).catch(async (error: unknown) => {
      await iterator.close();
      throw error;
    });
    if (this.#idle !== null && this.#idle.length < idleIteratorsMax) this.#idle.push(iterator);
    else await iterator.close();
    const entries = following.filter(([key]) => compareBytes(key, lt) < 0);
    if (tally !== undefined) addTo(tally, entries);
    if (entries.length > 0) yield entries.map(([key, value]) => ({ key: key.subarray(1), value }));
  }

  [Symbol.dispose](): void {
    for (const iterator of this.#idle ?? []) void iterator.close();
    this.#idle = null;
    void this.#held.close();
  }
}

class ClassicEngine extends ClassicReader implements Engine {
  /** Batches reach the database in the order of the calls; LevelDB alone does not promise it for batches of several threads. */
  #last: Promise<void> = Promise.resolve();
  #underWay = 0;
  readonly #files: WriteAheadFiles;
  readonly #clock: Clock;
  readonly #batch: LevelBatch;

  constructor(level: Level, files: WriteAheadFiles, clock: Clock) {
    super(level);
    this.#clock = clock;
    this.#files = files;
    this.#batch = new LevelBatch(level);
  }

  write(writes: Batch, options: { readonly sync?: boolean } = {}): Promise<void> {
    return this.#inOrder(async () => {
      await this.#write(writes.every((write) => write.kind !== "deleteRange") ? writes : await this.#byKey(unpacked(writes)));
      if (options.sync === true) await this.#files.sync();
    });
  }

  sync(): Promise<void> {
    return this.#inOrder(() => this.#files.sync());
  }

  snapshot(): EngineSnapshot {
    return new ClassicSnapshot(this.level, this.level.snapshot());
  }

  clear(family: Family, range: KeyRange): Promise<void> {
    return this.#inOrder(async () => {
      let { gte, lt } = boundsOf(family, range);
      for (;;) {
        const keys = await this.#keysIn(gte, lt, clearKeysMax);
        if (keys.length > 0) await this.#write(keys.map((key) => ({ kind: "delete", family, key: key.subarray(1) })));
        if (keys.length < clearKeysMax) return;
        gte = keys.at(-1) as Buffer;
      }
    });
  }

  approximateSize(family: Family, range: KeyRange): Promise<number> {
    const { gte, lt } = boundsOf(family, range);
    return this.level.approximateSize(gte, lt);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#last.catch(() => {});
    await this.level.close();
  }

  async #inOrder(work: () => Promise<void>): Promise<void> {
    const run = this.#underWay === 0 ? work() : this.#last.then(work, work);
    this.#underWay++;
    this.#last = run;
    try {
      await run;
    } finally {
      this.#underWay--;
    }
  }

  async #write(writes: readonly KeyWrites[]): Promise<void> {
    const files = this.#files;
    const { usedBytes, mayTurn } = files;
    if (mayTurn) await files.sync();
    this.#batch.clear();
    const all = joined(writes);
    while (this.#addSome(all)) await yieldToEventLoop(this.#clock);
    await this.#batch.write();
    if (mayTurn) await files.look(usedBytes);
  }

  /** Adds one turn's share. False once the writes have ended. */
  #addSome(writes: PackedWrites): boolean {
    const batch = this.#batch;
    for (let count = 0; count < turnWritesMax; count++) {
      const span = writes.next();
      if (span === null) return false;
      const key = batch.key(prefixes[span.family], span.bytes, span.keyAt, span.keyEnd);
      if (span.isPut) batch.put(key, span.bytes, span.valueAt, span.valueEnd);
      else batch.delete(key);
      this.#files.wrote(key.length, span.valueEnd - span.valueAt);
    }
    return true;
  }

  /** LevelDB has no range deletion, so every stored key, and every key put earlier in the batch, is deleted individually. */
  async #byKey(writes: readonly EngineWrite[]): Promise<KeyWrites[]> {
    const named: Extract<EngineWrite, KeyWrites>[] = [];
    for (const write of writes) {
      if (write.kind !== "deleteRange") {
        named.push(write);
        continue;
      }
      const { family, start, end } = write;
      const { gte, lt } = boundsOf(family, write);
      const earlier = named.filter((each) => each.kind === "put" && each.family === family && isInRange(each.key, start, end));
      for (const { key } of earlier) named.push({ kind: "delete", family, key });
      for (const key of await this.#keysIn(gte, lt, Number.POSITIVE_INFINITY)) named.push({ kind: "delete", family, key: key.subarray(1) });
    }
    return named;
  }

  async #keysIn(gte: Buffer, lt: Buffer, limit: number): Promise<Buffer[]> {
    const iterator = this.level.iterator({ gte, lt, values: false, ...(Number.isFinite(limit) ? { limit } : {}) });
    const keys: Buffer[] = [];
    try {
      for (;;) {
        const entries = await iterator.nextv(1024);
        if (entries.length === 0) return keys;
        for (const [key] of entries) keys.push(key);
      }
    } finally {
      await iterator.close();
    }
  }
}
