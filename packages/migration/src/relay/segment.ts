/**
 * One subfolder of a relay log: consecutive binlog files of one server.
 *
 * R1 Readers see whole transactions only, so they can switch to the source wherever the segment ends.
 * R2 `relay.meta` never points past durable bytes. After a crash, whatever follows it is pulled again.
 */
import { join } from "node:path";
import { type DiskFile, readToml, stringifyToml, Type, unlessAborted, type World } from "@skein/base";
import { type BinlogPiece, compareBinlogFiles, firstOffset, type Position, parseBinlogFileName, parseGtidSet } from "@skein/mysql";

const magic = Uint8Array.of(0xfe, 0x62, 0x69, 0x6e);
const metaName = "relay.meta";
const metaShape = Type.Object({ "binlog-name": Type.String(), "binlog-pos": Type.Integer(), "binlog-gtid": Type.String() });
const savePauseMs = 1000;

export class Segment {
  /** `<server>.000001` */
  readonly name: string;
  readonly path: string;
  /** Files that readers must get from the source. */
  readonly damaged = new Set<string>();
  readonly #world: World;
  #end: Position;
  #durable: Position;
  #changed = Promise.withResolvers<void>();

  constructor(world: World, folder: string, name: string, end: Position) {
    this.#world = world;
    this.name = name;
    this.path = join(folder, name);
    this.#end = end;
    this.#durable = end;
  }

  static async load(world: World, folder: string, name: string, flavor: "mysql" | "mariadb"): Promise<Segment> {
    const text = Buffer.from(await world.disk.readFile(join(folder, name, metaName))).toString();
    const { "binlog-name": file, "binlog-pos": offset, "binlog-gtid": gtids } = readToml(metaShape, text, metaName);
    return new Segment(world, folder, name, { file, offset, gtidSet: gtids === "" ? null : parseGtidSet(gtids, flavor) });
  }

  /** The end of the last whole transaction. */
  get end(): Position {
    return this.#end;
  }

  /** The server as `logOwner` names it. MariaDB's folders are named `<domain>-<server id>`. */
  get owner(): string {
    return this.name.replace(/\.\d+$/, "").replace(/^\d+-(\d+)$/, "$1");
  }

  pathOf(file: string): string {
    return join(this.path, file);
  }

  changed(signal: AbortSignal): Promise<void> {
    return unlessAborted(this.#changed.promise, signal);
  }

  wakeReaders(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  async saveMeta(): Promise<void> {
    const { file, offset, gtidSet } = this.#end;
    const meta = { "binlog-name": file, "binlog-pos": offset, "binlog-gtid": gtidSet?.toString() ?? "" };
    await this.#world.disk.writeFileAtomic(this.pathOf(metaName), stringifyToml(meta));
  }

  /** Appends pieces that start at `end`, until they end or fail. */
  async append(pieces: AsyncIterable<BinlogPiece>, onWritten: (sizeBytes: number) => void): Promise<void> {
    const { clock } = this.#world;
    let file = await this.#openAt(this.#end);
    let { file: name, offset } = this.#end;
    let saved = { end: this.#end, atMs: clock.monotonicMs() };
    try {
      for await (const { bytes, complete } of pieces) {
        const isNewFile = complete.file !== this.#end.file;
        if (isNewFile) {
          await this.#seal(file);
          const full = file;
          file = await this.#openAt({ ...complete, offset: firstOffset });
          name = complete.file;
          offset = firstOffset;
          await full.close();
        }
        await file.write(offset, bytes);
        offset += bytes.length;
        this.#end = complete;
        onWritten(bytes.length);
        this.wakeReaders();
        if (!isNewFile && (saved.end === complete || clock.monotonicMs() - saved.atMs < savePauseMs)) continue;
        await this.#sync(file);
        await this.saveMeta();
        saved = { end: complete, atMs: clock.monotonicMs() };
      }
    } finally {
      await using last = file;
      // A failure right after a rotation leaves the end in the previous file.
      if (name === this.#end.file) await this.#seal(last);
      await this.saveMeta();
    }
  }

  async #seal(file: DiskFile): Promise<void> {
    await file.truncate(this.#end.offset);
    await this.#sync(file);
  }

  /** A failed sync may drop the written pages, and a second one would succeed without them. So they are pulled again. */
  async #sync(file: DiskFile): Promise<void> {
    try {
      await file.sync();
      this.#durable = this.#end;
    } finally {
      this.#end = this.#durable;
    }
  }

  async #openAt({ file: name, offset }: Position): Promise<DiskFile> {
    await using stack = new AsyncDisposableStack();
    const file = stack.use(await this.#world.disk.open(this.pathOf(name), { create: true }));
    await file.write(0, magic);
    await file.truncate(offset);
    stack.move();
    return file;
  }
}

/** Oldest first. */
export async function binlogsIn({ disk }: World, path: string): Promise<string[]> {
  const names = await disk.list(path);
  return names.filter((name) => !name.includes(metaName) && parseBinlogFileName(name) !== null).sort(compareBinlogFiles);
}
