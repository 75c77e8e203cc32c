/** The commands that write a new DCR or voting file. */
import { posix } from "node:path";
import type { Secret } from "@skein/base";
import type { Tool } from "../config/tool.ts";
import type { ClusterConfig } from "../dcr/core/cluster-config.ts";
import { initialState } from "../dcr/core/cluster-state.ts";
import { dcrPlaces, offlineWriter, type Place, places, votingPlaces } from "../dcr/core/layout.ts";
import { DiskSet } from "../dcr/disk-set.ts";
import { dcrErrors } from "../dcr/errors.ts";
import { findDisks } from "../dcr/find-disks.ts";
import { hashPassword } from "../dcr/password.ts";
import type { Settings } from "../dcr/registry.ts";
import { type Header, inspectDisk, type Stored, SystemDisk } from "../dcr/system-disk.ts";
import { lockForTool } from "../dcr/tool-lock.ts";
import { text } from "../text.ts";
import { refuseIfInUse, refuseWhileRunning } from "./offline.ts";
import { readConfigFile } from "./registry-commands.ts";

type Content = readonly (readonly [Place, Stored])[];

const empty: Stored = { sequence: 0, value: null };
const emptyVotingFile: Content = votingPlaces.map((place) => [place, empty]);

export async function initRegistry(tool: Tool, path: string, iniPath: string, password: Secret): Promise<void> {
  const { config } = await readConfigFile(tool, iniPath);
  if (config.votingPath === "" || config.votingPath === path) throw dcrErrors.wrongPath(path, "DCR_VTD_PATH");
  await initSet(tool, "DCR", [path], config, newRegistry(tool, config, password));
  traceAllocation(tool, 126);
}

export async function initVoting(tool: Tool, path: string, iniPath: string): Promise<void> {
  const { config } = await readConfigFile(tool, iniPath);
  if (config.votingPath !== path) throw dcrErrors.wrongPath(path, "DCR_VTD_PATH");
  await initSet(tool, "VOTE", [path], config, emptyVotingFile);
  traceAllocation(tool, 125);
}

export async function createSystemGroup(tool: Tool, paths: readonly string[], iniPath: string, password: Secret): Promise<void> {
  const { config } = await readConfigFile(tool, iniPath);
  if (![1, 3, 5].includes(paths.length) || new Set(paths.map((path) => posix.normalize(path))).size < paths.length)
    throw dcrErrors.diskCount();
  const folders = config.diskLoadPath.split(",");
  const outside = paths.find((path) => !folders.some((folder) => posix.join(folder, posix.basename(path)) === path));
  if (outside !== undefined) throw dcrErrors.wrongPath(outside, "DCR_DISK_LOAD_PATH");
  await initSet(tool, "DCRV", paths, config, [...newRegistry(tool, config, password), ...emptyVotingFile]);
}

/** Rebuilds missing DCRV disks on blank ones. A write that the copy misses is on a majority of the others. */
export async function recoverSystemGroup(tool: Tool, folders: readonly string[]): Promise<void> {
  await using set = await DiskSet.open(tool, folders, "DCR");
  await using _lock = await lockForTool(tool, set);
  const blanks = (await findDisks(tool, set.header.folders)).filter(({ label, header }) => label?.kind === "DCRV" && header === null);
  const missing = [...Array(set.count).keys()].filter((index) => !set.present.some((header) => header.index === index));
  for (const [rebuilt, index] of missing.entries()) {
    const path = blanks[rebuilt]?.path;
    if (path === undefined) {
      const problem = await set.problem();
      if (problem !== null) throw problem;
      return;
    }
    const content = await Promise.all(
      [...dcrPlaces, ...votingPlaces].map(async (place) => [place, (await set.newest(place)) ?? empty] as const),
    );
    // Taking the lock has raised its sequence, so no earlier disk has this incarnation.
    const incarnation = (await set.newest(places.lockHolder))?.sequence ?? 0;
    await fill(tool, path, { ...set.header, index, incarnation }, content);
    tool.say(text(`[${path}] is now DCRV disk ${index}`, `[${path}]已成为 ${index} 号 DCRV 磁盘`));
  }
}

function newRegistry(tool: Tool, config: ClusterConfig, password: Secret): Content {
  const settings: Settings = { password: hashPassword(password, tool.world.random), extension: null };
  const values = { [places.settings.offset]: settings, [places.state(offlineWriter).offset]: initialState(config) };
  return dcrPlaces.map((place) => [place, { sequence: 0, value: values[place.offset] ?? null }]);
}

async function initSet(
  tool: Tool,
  kind: "DCR" | "VOTE" | "DCRV",
  paths: readonly string[],
  config: ClusterConfig,
  content: Content,
): Promise<void> {
  const word = `${kind.toLowerCase()}disk`;
  for (const path of paths) {
    const disk = await inspectDisk(tool, path);
    if (disk.label?.kind !== kind) throw dcrErrors.wrongDisk(path, word);
    await refuseIfInUse(tool, disk);
  }
  if (kind === "DCR") await refuseWhileRunning(tool, paths.join(), config);
  const folders = kind === "DCRV" ? config.diskLoadPath.split(",") : paths.map((path) => posix.dirname(path));
  const rival = (await findDisks(tool, folders)).find(({ path, label, header }) => label?.kind === kind && header && !paths.includes(path));
  if (rival) throw dcrErrors.secondDisk(rival.path, word);
  const setId = tool.world.random.u32();
  for (const path of paths) await fill(tool, path, null, []);
  for (const [index, path] of paths.entries())
    await fill(tool, path, { setId, index, count: paths.length, incarnation: 0, folders }, content);
}

async function fill(tool: Tool, path: string, header: Header | null, content: Content): Promise<void> {
  await using disk = await SystemDisk.open(tool, path);
  await Promise.all(content.map(([place, stored]) => disk.write(place, stored)));
  await disk.writeHeader(header);
}

/** Installation scripts look for these lines. */
function traceAllocation(tool: Tool, groupId: number): void {
  tool.say(`[TRACE]DG ${groupId} alloc extent for inode (0, 0, 1)`);
  tool.say(`[TRACE]DG ${groupId} alloc 4 extents for 0x${(0x80 + groupId).toString(16)}000002 (0, 0, 2)->(0, 0, 5)`);
}
