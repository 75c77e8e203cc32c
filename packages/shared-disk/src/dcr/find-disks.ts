/** Lists the disks in folders. A failing path to a disk often hangs rather than fails, and must not hold up the others. */

import { posix } from "node:path";
import { newerFormat } from "@skein/base";
import type { Tool } from "../config/tool.ts";
import { type FoundDisk, inspectDisk } from "./system-disk.ts";

interface Watch {
  last?: FoundDisk | undefined;
  /** The start of an inspection that is overdue. No other begins meanwhile, since each would block one of Node's I/O threads. */
  lateSinceMs?: number | undefined;
}

interface InspectionOptions {
  readonly waitsForData: boolean;
  readonly unknownMs: number;
  readonly isFirstLook: boolean;
}

/** After this long, a known disk is taken to be what it was. */
const slowMs = 1000;
/** After this long, it is left out. */
const hungMs = 10_000;
/** By process, then by path. */
const watches = new WeakMap<Tool["world"], Map<string, Watch>>();

/**
 * Leaves out whatever cannot be read as a disk. A data disk that is left out may lose its place in its group, hence `waitsForData`. A disk
 * of a newer format is refused then, and at a process's first look.
 */
export async function findDisks(tool: Tool, folders: readonly string[], { waitsForData = false } = {}): Promise<FoundDisk[]> {
  const list = async (folder: string) => (await tool.world.disk.list(folder).catch(() => [])).map((name) => posix.join(folder, name));
  const paths = new Set((await Promise.all(folders.map(list))).flat());
  const byPath = watches.get(tool.world) ?? new Map<string, Watch>();
  // A running process must not stop for a new disk, unless it needs that disk.
  const isFirstLook = byPath.size === 0;
  const unknownMs = waitsForData || isFirstLook ? hungMs : slowMs;
  watches.set(tool.world, byPath);
  for (const path of paths) if (!byPath.has(path)) byPath.set(path, {});
  const found = await Promise.all(
    [...paths].map((path) => look(tool, path, byPath.get(path) as Watch, { waitsForData, unknownMs, isFirstLook })),
  );
  return found.filter((disk) => disk !== undefined);
}

export function hungDataDisks({ world }: Tool): string[] {
  const isHung = ({ last, lateSinceMs = Infinity }: Watch) =>
    last?.label?.kind === "DATA" && world.clock.monotonicMs() - lateSinceMs >= hungMs;
  return [...(watches.get(world) ?? [])].filter(([, watch]) => isHung(watch)).map(([path]) => path);
}

async function look(
  tool: Tool,
  path: string,
  watch: Watch,
  { waitsForData, unknownMs, isFirstLook }: InspectionOptions,
): Promise<FoundDisk | undefined> {
  const { clock } = tool.world;
  const isAwaited = waitsForData && watch.last?.label?.kind === "DATA";
  if (!isAwaited && watch.lateSinceMs !== undefined) return clock.monotonicMs() - watch.lateSinceMs < hungMs ? watch.last : undefined;
  const startMs = clock.monotonicMs();
  let refusal: Error | undefined;
  const ended = inspectDisk(tool, path).then(
    (disk) => (watch.last = disk),
    (error: unknown) => {
      if (newerFormat.is(error)) refusal = error;
      return (watch.last = undefined);
    },
  );
  const checked = (disk: FoundDisk | undefined) => {
    if (refusal !== undefined && (isFirstLook || waitsForData)) throw refusal;
    return disk;
  };
  if (isAwaited) return checked(await ended);
  const timeout = Promise.withResolvers<FoundDisk | undefined>();
  const timer = clock.timer(watch.last === undefined ? unknownMs : slowMs, () => {
    watch.lateSinceMs = startMs;
    void ended.then(() => (watch.lateSinceMs = undefined));
    timeout.resolve(watch.last);
  });
  return checked(await Promise.race([ended, timeout.promise]).finally(() => timer.cancel()));
}
