/**
 * The folder of a store:
 *
 *   STORE   what the folder is: `{"format":1,"enableTtl":false}`; made first, before anything else is in the folder
 *   db/     the engine; its lock keeps a second process out
 *   raft/   the log and snapshots on their way
 *   RUNNING there unless the store stopped in order (`running-mark.ts`)
 *   SPARE   room for a full disk (`spare-room.ts`)
 *   DAMAGED keys that were lost to damage, until the replicas that they belong to are given up: `[["<first>","<last>"]]` in hex
 *   tmp names beside STORE are its own atomic writes
 */
import { checkFormat, isCodedError, isRecord, storedFormats, type World } from "@skein/base";
import { BufferedEngine, defaultLimits } from "../engine/buffered/buffered-engine.ts";
import { CachedEngine } from "../engine/cached/cached-engine.ts";
import { PageCache } from "../engine/cached/page-cache.ts";
import { findDamage, isOfStoreItself, patchFiles } from "../engine/check-files.ts";
import { openClassicEngine } from "../engine/classic-engine.ts";
import type { KeySpan } from "../engine/core/level-files.ts";
import { storeErrors } from "../errors.ts";
import { failureOf, raftstoreErrors } from "../raftstore/errors.ts";
import { markRunning, type RunningMark } from "./running-mark.ts";
import { giveUpSpareRoom } from "./spare-room.ts";

const markerName = "STORE";
const markerBytesMax = 64 * 1024;
const damagedName = "DAMAGED";
const damagedBytesMax = 16 * 1024 * 1024;
/** This much is checked before the store serves, in half a second. The rest follows in the background. */
const checkedBytes = 128 * 1024 * 1024;

export interface DataDir extends AsyncDisposable {
  readonly engine: BufferedEngine;
  readonly pages: PageCache;
  /** The folder of the engine's files. */
  readonly engineFolder: string;
  /** For `RaftStoreConfig.folder`. */
  readonly raftFolder: string;
  /** Engine keys lost to damage. The caller must discard the affected replicas and then confirm it. */
  readonly damaged: readonly KeySpan[];
  /** Confirms that the replicas were discarded. */
  damageIsDealtWith(): Promise<void>;
  /** For `RaftStoreConfig.confirmCopy`. */
  readonly confirmCopy: RunningMark["confirmCopy"];
}

/** Rejects with `foreignDataDir`, `newerFormat`, `ttlChanged`, `dataDirLocked`, `dataDamaged` or `badDataDir`. */
export async function openDataDir(
  world: World,
  options: {
    readonly path: string;
    readonly enableTtl: boolean;
    readonly cacheBytes: number;
    readonly pageCacheBytes?: number;
    readonly repairDamage?: boolean;
    readonly trustsCopy?: boolean;
  },
): Promise<DataDir> {
  const { path, enableTtl } = options;
  const engineFolder = `${path}/db`;
  const raftFolder = `${path}/raft`;
  let damaged: readonly KeySpan[];
  try {
    await world.disk.makeFolder(path);
    await checkMarker(world, path, enableTtl);
    await giveUpSpareRoom(world, path);
    damaged = await lookForDamage(world, path, engineFolder, options.repairDamage === true);
  } catch (error) {
    if (isCodedError(error)) throw error;
    throw unusable(path, error);
  }
  const stored = await openClassicEngine({
    disk: world.disk,
    clock: world.clock,
    path: engineFolder,
    cacheBytes: options.cacheBytes,
  }).catch((error: unknown) => {
    throw isLocked(error) ? storeErrors.dataDirLocked([path]) : unusable(path, error);
  });
  const pages = new PageCache(options.pageCacheBytes ?? 0);
  // With equal sizes, all replicas of a busy region would flush at the same moment and leave no fast majority.
  const layerBytes = Math.round(defaultLimits.layerBytes * (0.75 + world.random.float() / 2));
  await using stack = new AsyncDisposableStack();
  const engine = stack.use(await BufferedEngine.open(new CachedEngine(stored, pages), { ...defaultLimits, layerBytes }));
  const running = {
    folder: path,
    lastingFile: `${path}/${markerName}`,
    logFolder: `${raftFolder}/log`,
    trustsCopy: options.trustsCopy === true,
  };
  const { confirmCopy } = stack.use(
    await markRunning(world, running).catch((error: unknown) => {
      throw unusable(path, error);
    }),
  );
  const owned = stack.move();
  return {
    engine,
    pages,
    engineFolder,
    raftFolder,
    damaged,
    damageIsDealtWith: () => world.disk.remove(`${path}/${damagedName}`),
    confirmCopy,
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

/** The keys lost to damage, now or in an interrupted start. If repair is allowed, they are cut out of the files. */
async function lookForDamage(world: World, path: string, engineFolder: string, mayRepair: boolean): Promise<KeySpan[]> {
  const file = `${path}/${damagedName}`;
  const spans: KeySpan[] = [];
  if ((await world.disk.stat(file)) !== null) {
    const text = new TextDecoder().decode(await world.disk.readFile(file, { limitBytes: damagedBytesMax }));
    for (const [first, last] of JSON.parse(text) as [string, string][])
      spans.push({ first: Buffer.from(first, "hex"), last: Buffer.from(last, "hex") });
  }
  const found = await findDamage(world, engineFolder, { isAtRest: true, ...(mayRepair ? {} : { bytesMax: checkedBytes }) });
  const [one] = found;
  if (one === undefined) return spans;
  const hopeless = found.find((each) => each.patch === null || isOfStoreItself(each));
  if (hopeless !== undefined) throw storeErrors.dataDamaged([hopeless.file, hopeless.offset, false]);
  if (!mayRepair) throw storeErrors.dataDamaged([one.file, one.offset, true]);
  for (const { span } of found) if (span !== null) spans.push(span);
  const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");
  // first: a repaired file no longer shows what was lost
  await world.disk.writeFileAtomic(file, JSON.stringify(spans.map(({ first, last }) => [hex(first), hex(last)])));
  await patchFiles(world.disk, found);
  world.log.error("the store's data was damaged; discarding the affected replicas", {
    places: found.map(({ file: name, offset }) => `${name}:${offset}`).join(", "),
  });
  return spans;
}

async function checkMarker(world: World, path: string, enableTtl: boolean): Promise<void> {
  const marker = `${path}/${markerName}`;
  if ((await world.disk.stat(marker)) === null) {
    const others = (await world.disk.list(path)).filter((name) => name !== "lost+found" && !name.startsWith("."));
    // Files that a supervisor puts beside the data do not make it another store's.
    const foreign = others.filter((name) => !/\.(log|pid|toml|out|err|sock)$/.test(name) && name !== "logs");
    if (foreign.length > 0) throw storeErrors.foreignDataDir([path, foreign.slice(0, 5).join(", ")]);
    await world.disk.writeFileAtomic(marker, `${JSON.stringify({ format: storedFormats["store folder"], enableTtl })}\n`);
    return;
  }
  const text = new TextDecoder().decode(await world.disk.readFile(marker, { limitBytes: markerBytesMax }));
  let parsed: { readonly format?: unknown; readonly enableTtl?: unknown };
  try {
    parsed = JSON.parse(text) as typeof parsed;
  } catch {
    throw storeErrors.foreignDataDir([path, `a file ${markerName} of another kind`]);
  }
  if (typeof parsed.format !== "number") throw storeErrors.foreignDataDir([path, `a file ${markerName} of another kind`]);
  checkFormat("store folder", path, parsed.format);
  if (parsed.enableTtl !== enableTtl) throw storeErrors.ttlChanged([path, String(parsed.enableTtl)]);
}

/** For parts that open their own files in the folder. Other errors stay as they are. */
export function explainDenied(path: string, error: unknown): unknown {
  const isDenied = isRecord(error) && ["EACCES", "EPERM", "EROFS"].includes(String(error["code"]));
  return isDenied ? storeErrors.badDataDir([path, textOf(error)], error) : error;
}

/** A full disk has the same code as in a running store. */
function unusable(path: string, error: unknown): Error {
  const failure = failureOf(error);
  return raftstoreErrors.raftLogFailed.is(failure) ? failure : storeErrors.badDataDir([path, textOf(error)], error);
}

function isLocked(error: unknown): boolean {
  for (let each: unknown = error; each instanceof Error; each = each.cause)
    if ((each as { readonly code?: unknown }).code === "LEVEL_LOCKED") return true;
  return false;
}

function textOf(error: unknown): string {
  const cause = error instanceof Error && error.cause instanceof Error ? `: ${error.cause.message}` : "";
  return `${error instanceof Error ? error.message : String(error)}${cause}`;
}
