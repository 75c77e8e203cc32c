/** A relay log on disk: `server-uuid.index`, and the subfolders that it lists. */
import { join } from "node:path";
import { markFolderFormat, Semaphore, type World } from "@skein/base";
import { firstOffset } from "@skein/mysql";
import type { RelayFile } from "./core/purge.ts";
import { binlogsIn, Segment } from "./segment.ts";

const indexName = "server-uuid.index";

export class RelayFolder {
  readonly path: string;
  /** The segment that is written, and that new readers use. */
  latest: Segment | null = null;
  readonly #world: World;
  readonly #indexTurn = new Semaphore(1);
  #names: readonly string[] = [];

  private constructor(world: World, path: string) {
    this.#world = world;
    this.path = path;
  }

  /** `base` belongs to the first source that uses it. A worker's other sources get folders next to it. */
  static async open(world: World, base: string, source: string, flavor: "mysql" | "mariadb"): Promise<RelayFolder> {
    const holder = await textIfThere(world, join(base, "source-id"));
    const path = holder === "" || holder === source ? base : `${base}@${encodeURIComponent(source)}`;
    await world.disk.makeFolder(path);
    await markFolderFormat(world.disk, "relay log", path);
    if (holder === "") await world.disk.writeFileAtomic(join(path, "source-id"), source);
    const folder = new RelayFolder(world, path);
    folder.#names = (await textIfThere(world, join(path, indexName))).match(/^[\w-]+\.\d+$/gm) ?? [];
    const last = folder.#names.at(-1);
    if (last !== undefined) folder.latest = await Segment.load(world, path, last, flavor);
    return folder;
  }

  async addSegment(server: string, file: string): Promise<Segment> {
    using _turn = await this.#indexTurn.acquire();
    const number = Number(this.#names.at(-1)?.split(".")[1] ?? 0) + 1;
    const name = `${server}.${String(number).padStart(6, "0")}`;
    const segment = new Segment(this.#world, this.path, name, { file, offset: firstOffset, gtidSet: null });
    await this.#world.disk.remove(segment.path, { recursive: true });
    await this.#world.disk.makeFolder(segment.path);
    await segment.saveMeta();
    await this.#saveIndex([...this.#names, name]);
    this.latest?.wakeReaders();
    this.latest = segment;
    return segment;
  }

  /** Oldest first. */
  async files(): Promise<RelayFile[]> {
    const files: RelayFile[] = [];
    for (const segment of this.#names)
      for (const name of await binlogsIn(this.#world, join(this.path, segment))) {
        const facts = await this.#world.disk.stat(join(this.path, segment, name));
        if (facts !== null) files.push({ segment, name, ...facts });
      }
    return files;
  }

  /** Also removes earlier segments that become empty. */
  async remove(files: readonly RelayFile[]): Promise<void> {
    using _turn = await this.#indexTurn.acquire();
    for (const { segment, name } of files) await this.#world.disk.remove(join(this.path, segment, name));
    for (const name of this.#names.slice(0, -1)) {
      if ((await binlogsIn(this.#world, join(this.path, name))).length > 0) return;
      await this.#saveIndex(this.#names.slice(1));
      await this.#world.disk.remove(join(this.path, name), { recursive: true });
    }
  }

  async #saveIndex(names: readonly string[]): Promise<void> {
    await this.#world.disk.writeFileAtomic(join(this.path, indexName), `${names.join("\n")}\n`);
    this.#names = names;
  }
}

async function textIfThere({ disk }: World, path: string): Promise<string> {
  return (await disk.stat(path)) === null ? "" : Buffer.from(await disk.readFile(path)).toString();
}
