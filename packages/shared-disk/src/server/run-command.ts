import { posix } from "node:path";
import { assertNever } from "@skein/base";
import type { AsmClient } from "../asm/asm-client.ts";
import { megabyte } from "../asm/core/catalog.ts";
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
import type { Command, LogFileRequest } from "./parse-command.ts";
import { checkedChange } from "./set-parameter.ts";

export async function runCommand(instance: Instance, command: Command): Promise<void> {
  switch (command.kind) {
    case "addNodeLogs":
      instance.admit("write");
      return instance.changeControl((control) => addNodeLogs(instance, control, command.files));
    case "dropNodeLogs":
      instance.admit("write");
      return dropNodeLogs(instance, command.seqno);
    case "setStatus":
      return instance.setStatus(command.status);
    case "setMode":
      return instance.changeControl((control) => {
        if (instance.status !== "MOUNT") throw serverErrors.notMounted();
        return { ...control, mode: command.mode };
      });
    case "setParameter":
      return instance.setParameter(checkedChange(command.scope, command.name, command.value));
    case "stopInstance":
      return instance.setup.member.requestStop("node");
    case "checkpoint":
      return instance.engine.checkpoint();
    case "unsupported":
      throw serverErrors.unsupported(command.what);
    case "malformed":
      throw serverErrors.malformed(command.form);
    default:
      return assertNever(command);
  }
}

/** Repeating the statement changes nothing, so that an interrupted extension can be run again. */
async function addNodeLogs({ files, setup }: Instance, control: StoredControl, wanted: readonly LogFileRequest[]): Promise<StoredControl> {
  const { tool, member } = setup;
  const paths = checkedPaths(wanted);
  const seqnos = seqnosOf(member.config, "DB");
  const unused = logSetsOf(control).find(({ node }) => !seqnos.includes(node));
  if (unused !== undefined) {
    if (unused.paths.join() === paths.join()) return control;
    throw serverErrors.unusedLogSet(unused.node);
  }
  const node = Array.from({ length: nodesMax }, (_, seqno) => logSetOf(control, seqno)).indexOf(undefined);
  if (node === -1) throw serverErrors.full();
  await using undo = new AsyncDisposableStack();
  for (const path of paths) if (await findFile(files, path)) throw databaseErrors.exists(path);
  // The files get their names last, so a crash during the slow part leaves nothing that a second attempt would refuse.
  for (const { path, sizeMb } of wanted) {
    undo.defer(() => removeIfPresent(files, `${path}.part`));
    await createInSteps(files, `${path}.part`, sizeMb);
  }
  for (const path of paths) {
    await files.call("rename", { path: `${path}.part`, name: posix.basename(path) });
    undo.defer(() => files.call("remove", { path }));
  }
  const logSet: Tablespace = { name: "RLOG", node, paths, createdAt: tool.localTime(tool.world.clock.nowMs()).slice(0, 19) };
  const changed = { ...control, tablespaces: [...control.tablespaces, logSet] };
  await formatLogSet(tool.world, files, logSet);
  undo.move();
  return changed;
}

/** ASM clears new space under a lock that the growing data file needs too. */
async function createInSteps(files: AsmClient, path: string, sizeMb: number): Promise<void> {
  const stepMb = 16;
  await removeIfPresent(files, path);
  await files.call("create", { path, sizeBytes: 0 });
  for (let doneMb = 0; doneMb < sizeMb; doneMb += stepMb)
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
async function dropNodeLogs(instance: Instance, seqno: number): Promise<void> {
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
