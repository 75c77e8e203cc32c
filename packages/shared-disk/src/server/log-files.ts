/** The statements that create, grow, move and delete redo files. */
import { posix } from "node:path";
import type { AsmClient } from "../asm/asm-client.ts";
import { megabyte, totalMb } from "../asm/core/catalog.ts";
import { groupNameOf, resolvePath } from "../asm/core/paths.ts";
import { requireFree } from "../asm/core/placement.ts";
import { sameName } from "../config/ini.ts";
import { logSetOf, logSetsOf, logSizeRange, type Tablespace } from "../database/control-file.ts";
import type { StoredControl } from "../database/control-store.ts";
import { isAsmPath } from "../database/dm-ini.ts";
import { formatLogSet } from "../database/engine-files.ts";
import { databaseErrors } from "../database/errors.ts";
import { findFile, removeIfPresent } from "../database/shared-files.ts";
import { nodesMax, seqnosOf } from "../dcr/core/cluster-config.ts";
import { serverErrors } from "./errors.ts";
import type { Instance } from "./instance.ts";
import type { LogFileRequest } from "./parse-command.ts";

const filesPerNodeMax = 64;

/** Repeating the statement changes nothing, so that an interrupted extension can be run again. */
export async function addNodeLogs(instance: Instance, control: StoredControl, wanted: readonly LogFileRequest[]): Promise<StoredControl> {
  const { files, setup } = instance;
  const { tool, member } = setup;
  const paths = checkedPaths(wanted);
  const seqnos = seqnosOf(member.config, "DB");
  const unused = logSetsOf(control).find(({ node }) => !seqnos.includes(node));
  if (unused !== undefined) {
    const sizes = await Promise.all(unused.paths.map(async (path) => (await findFile(files, path))?.sizeBytes));
    if (unused.paths.join() === paths.join() && wanted.every(({ sizeMb }, index) => sizeMb * megabyte === sizes[index])) return control;
    throw serverErrors.unusedLogSet(unused.node);
  }
  const node = Array.from({ length: nodesMax }, (_, seqno) => logSetOf(control, seqno)).indexOf(undefined);
  if (node === -1) throw serverErrors.full();
  await using undo = new AsyncDisposableStack();
  await createFiles(instance, wanted, undo);
  const logSet: Tablespace = { name: "RLOG", node, paths, createdAt: tool.localTime(tool.world.clock.nowMs()).slice(0, 19) };
  const changed = { ...control, tablespaces: [...control.tablespaces, logSet] };
  await formatLogSet(tool.world, files, logSet);
  undo.move();
  return changed;
}

export function addLogs(instance: Instance, wanted: readonly LogFileRequest[]): Promise<void> {
  return instance.changeOwnLog(async (own) => {
    const paths = [...own, ...checkedPaths(wanted)];
    if (paths.length > filesPerNodeMax) throw serverErrors.tooManyLogFiles(filesPerNodeMax);
    await using undo = new AsyncDisposableStack();
    await createFiles(instance, wanted, undo);
    undo.move();
    return paths;
  });
}

export function resizeLog(instance: Instance, wanted: LogFileRequest): Promise<void> {
  return instance.changeOwnLog(async (own) => {
    checkedPaths([wanted]);
    const { path, sizeMb } = await ownFile(instance, own, wanted.path);
    if (wanted.sizeMb < sizeMb) throw serverErrors.logShrinks(path, sizeMb);
    requireFree(await instance.files.call("catalog", { group: groupNameOf(resolvePath(path)) }), wanted.sizeMb - sizeMb);
    await growInSteps(instance.files, path, sizeMb, wanted.sizeMb);
    return own;
  });
}

/** The log is emptied, so it moves to new files without any copying. */
export async function renameLogs(instance: Instance, from: readonly string[], to: readonly string[]): Promise<void> {
  const renamed = new Map<string, LogFileRequest>();
  await instance.changeOwnLog(async (own) => {
    if (instance.status !== "MOUNT") throw serverErrors.notMounted();
    if (instance.control.mode !== "NORMAL") throw serverErrors.notNormal();
    for (const [index, written] of from.entries()) {
      const { path, sizeMb } = await ownFile(instance, own, written);
      const target = to[index] ?? "";
      const isRepeated = renamed.has(path) || to.slice(0, index).some((earlier) => sameName(earlier, target));
      if (isRepeated || !isAsmPath(target)) throw serverErrors.badLogFile(target);
      renamed.set(path, { path: target, sizeMb });
    }
    await using undo = new AsyncDisposableStack();
    await createFiles(instance, [...renamed.values()], undo);
    undo.move();
    return own.map((path) => renamed.get(path)?.path ?? path);
  });
  for (const path of renamed.keys()) await instance.files.call("remove", { path });
}

async function ownFile({ files }: Instance, own: readonly string[], written: string): Promise<LogFileRequest> {
  const path = own.find((each) => sameName(each, written));
  const file = path === undefined ? undefined : await findFile(files, path);
  if (path === undefined || file === undefined) throw serverErrors.foreignLogFile(written);
  return { path, sizeMb: Math.ceil(file.sizeBytes / megabyte) };
}

async function createFiles({ files, control }: Instance, wanted: readonly LogFileRequest[], undo: AsyncDisposableStack): Promise<void> {
  const paths = wanted.map(({ path }) => path);
  for (const path of paths) {
    const owner = control.tablespaces.find((each) => each.paths.some((own) => resolvePath(own) === resolvePath(path)));
    if (owner !== undefined) throw serverErrors.fileOfDatabase(path, owner.name === "RLOG" ? `RLOG ${owner.node}` : owner.name);
    if (await findFile(files, path)) throw databaseErrors.exists(path);
    await removeIfPresent(files, `${path}.part`);
  }
  for (const [group, requests] of Map.groupBy(wanted, ({ path }) => groupNameOf(resolvePath(path))))
    requireFree(await files.call("catalog", { group }), totalMb(requests));
  // The files get their names last, so a crash during the slow part leaves nothing that a second attempt would refuse.
  for (const { path, sizeMb } of wanted) {
    undo.defer(() => removeIfPresent(files, `${path}.part`));
    await files.call("create", { path: `${path}.part`, sizeBytes: 0 });
    await growInSteps(files, `${path}.part`, 0, sizeMb);
  }
  for (const path of paths) {
    await files.call("rename", { path: `${path}.part`, name: posix.basename(path) });
    undo.defer(() => files.call("remove", { path }));
  }
}

/** ASM clears new space under a lock that the growing data file needs too. */
async function growInSteps(files: AsmClient, path: string, fromMb: number, sizeMb: number): Promise<void> {
  const stepMb = 16;
  for (let doneMb = fromMb; doneMb < sizeMb; doneMb += stepMb)
    await files.call("grow", { path, sizeBytes: Math.min(doneMb + stepMb, sizeMb) * megabyte });
}

function checkedPaths(wanted: readonly LogFileRequest[]): string[] {
  return wanted.map(({ path, sizeMb }, index) => {
    const fits = Number.isInteger(sizeMb) && sizeMb >= logSizeRange.min && sizeMb <= logSizeRange.max;
    const isRepeated = wanted.slice(0, index).some((earlier) => sameName(earlier.path, path));
    if (!fits || isRepeated || !isAsmPath(path)) throw serverErrors.badLogFile(path);
    return path;
  });
}

/** The files go last, so dm.ctl never names one that is missing. */
export async function dropNodeLogs(instance: Instance, seqno: number): Promise<void> {
  const paths: string[] = [];
  await instance.changeControl((control) => {
    if (seqnosOf(instance.setup.member.config, "DB").includes(seqno)) throw serverErrors.logSetInUse(seqno);
    const logSet = logSetOf(control, seqno);
    if (logSet === undefined) throw serverErrors.noLogSet(seqno);
    paths.push(...logSet.paths);
    return { ...control, tablespaces: control.tablespaces.filter((each) => each !== logSet) };
  });
  for (const path of paths) await instance.files.call("remove", { path });
}
