/** Where a task's dump files are: on the worker's disk or in an object store. */
import type { CodedError, World } from "@skein/base";
import { dmErrors } from "../../errors.ts";

export interface DumpFolder extends Disposable {
  /** For messages; has no secrets. */
  readonly path: string;
  /** File sizes by name, in order. Null if the folder does not exist. */
  list(): Promise<ReadonlyMap<string, number> | null>;
  /** From an offset inside the file to its end. */
  read(name: string, offset: number): AsyncIterable<Uint8Array>;
  /** Removes the files of any earlier dump, and ends earlier claims. Throws 32030 if another source uses it. */
  claim(sourceId: string): Promise<DumpClaim>;
  /** `metadata` goes first, since it marks a dump as complete. Other files are the user's, and keep the folder from being removed. */
  remove(isUnwanted: (name: string) => boolean): Promise<void>;
}

/** A worker that was frozen wakes in the middle of its dump, and must not write into that of its successor. Files appear whole. */
export interface DumpClaim {
  write(name: string, data: Uint8Array | string): Promise<void>;
  create(name: string): Promise<DumpWriter>;
  /** Writes the last file, with which the folder counts as a whole dump. */
  finish(metadata: string): Promise<void>;
}

/** The claim holds as long as the folder has this entry, which `list` leaves out. */
export const newClaimName = ({ clock, random }: World): string => `${clock.nowMs()}-${random.below(2 ** 32)}.writing`;

export const isClaimName = (name: string): boolean => /^\d+-\d+\.writing$/.test(name);

export const claimLost = (path: string): CodedError => dmErrors.dumpRun([`another worker has begun a dump in ${path}, or it was removed`]);

/** Disposing of it before `finish` abandons the file. */
export interface DumpWriter extends AsyncDisposable {
  append(data: Uint8Array): Promise<void>;
  finish(): Promise<void>;
}

/** An empty file that says whose dump a local folder holds. Its path does not, so workers on one machine may be given the same. */
export const ownerFile = (sourceId: string): string => `${encodeURIComponent(sourceId)}.source-id`;

export const isOwnerFile = (name: string): boolean => name.endsWith(".source-id");

export const metadataFirst = (names: readonly string[]): string[] =>
  names.toSorted((a, b) => Number(b === "metadata") - Number(a === "metadata"));

/** The files of a dump. Throws unless it is complete and all its rows can be loaded. */
export async function listDump(folder: DumpFolder): Promise<ReadonlyMap<string, number>> {
  const refusal = (why: string) => dmErrors.loadRun([], new Error(why));
  const sizes = await folder.list();
  if (sizes === null)
    throw refusal(`the folder ${folder.path} of the dump doesn't exist (a dump adds its task's name to dir, and a load does not)`);
  if (!sizes.has("metadata")) throw refusal(`${folder.path}/metadata doesn't exist: the dump is incomplete`);
  // A backup or a checksum beside its file does no harm.
  const isPacked = (name: string) => /\.sql\.\w+$/.test(name) && !name.endsWith(".sql") && !sizes.has(name.replace(/\.\w+$/, ""));
  const other = sizes.keys().find((name) => isPacked(name) || /\.(?:csv|parquet|(?:sql|csv)\.(?:gz|gzip|zst|zstd|snappy))$/.test(name));
  if (other !== undefined) throw refusal(`${folder.path}/${other} cannot be loaded: dump files must be uncompressed SQL`);
  return sizes;
}

export async function readWhole(folder: DumpFolder, name: string, bytesMax: number): Promise<Buffer> {
  const blocks: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const block of folder.read(name, 0)) {
    sizeBytes += block.length;
    if (sizeBytes > bytesMax) throw dmErrors.loadRun([], new Error(`${folder.path}/${name} is larger than ${bytesMax} bytes`));
    blocks.push(block);
  }
  return Buffer.concat(blocks);
}
