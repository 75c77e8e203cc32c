/** `operate-source update`: a new address, account or certificate for a source, whose tasks then continue from their checkpoints. */

import type { World } from "@skein/base";
import { type Connection, currentPosition, gtidSetSubtract, logOwner, parseGtidSet, quoteText } from "@skein/mysql";
import { dbConfigOf, type SourceConfig } from "../config/source-config.ts";
import { sourceFromToml, sourceToToml } from "../config/stored.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { dmErrors } from "../errors.ts";
import { workerOf } from "../master/core/scheduler.ts";
import { probeSource } from "../master/source-setup.ts";
import { subtasksOf } from "../master/stored-configs.ts";
import { beyondBinlogState } from "../sync/log/core/binlog-state.ts";
import type { CommonWorkerResponse } from "../wire/messages.ts";
import { connect, metaName, rowsIfThere } from "./servers.ts";
import { type Leading, reload } from "./update-task.ts";

export async function updateSource(leading: Leading, given: SourceConfig): Promise<CommonWorkerResponse> {
  const { context, leader, signal } = leading;
  const source = given.sourceId;
  const decrypt = (text: string) => context.cipher.decrypt(text);
  const toml = leader.state.sources.get(source);
  if (toml === undefined) throw dmErrors.sourceMissing([source]);
  const before = sourceFromToml(toml);
  const after = { ...before, from: given.from };
  // The cluster fills these in or changes them by command, so the user's file need not agree.
  const { serverId, enable, enableRelay, relayDir } = before;
  const probed = await probeSource(context.world, { ...given, flavor: "", serverId, enable, enableRelay, relayDir }, decrypt, signal);
  if (sourceToToml(probed) !== sourceToToml(after))
    throw dmErrors.notInPlace(["a source's flavor, or any setting outside `from`,"]).with({
      workaround: "Nothing was changed. Please stop its tasks, then use `operate-source stop` and `create`.",
    });
  const subtasks = [...(leader.state.subtasks.get(source)?.keys() ?? [])].flatMap((task) =>
    subtasksOf(leader.state, task, [source], decrypt),
  );
  const hasMoved = given.from.host !== before.from.host || given.from.port !== before.from.port;
  for (const subtask of hasMoved ? subtasks : []) {
    const problem = await whyUnfit(context.world, { ...subtask, from: dbConfigOf(given.from, decrypt) }, signal);
    if (problem !== null) throw dmErrors.sourceUnfit([`${given.from.host}:${given.from.port}`, subtask.name, problem]);
  }
  await leader.apply({ kind: "updateSource", source, toml: sourceToToml(after) });
  const problem = (await Promise.all(subtasks.map((subtask) => reload(leading, subtask)))).find((each) => each !== null);
  return { result: problem === undefined, msg: problem ?? "", source, worker: workerOf(leader.state, source) ?? "" };
}

async function whyUnfit(world: World, config: SubtaskConfig, signal: AbortSignal): Promise<string | null> {
  await using source = await connect(world, config.from, signal);
  await using target = await connect(world, config.to, signal);
  const sql = `SELECT binlog_gtid, table_info FROM ${metaName(config, "syncer_checkpoint")} WHERE id = ${quoteText(config.sourceId)} AND is_global = 1`;
  const [gtids, info = "null"] = (await rowsIfThere(target, sql, signal))?.[0] ?? [];
  if (gtids === undefined) return "it has not begun to replicate, so nothing shows that this server has the copied rows";
  if ((JSON.parse(info) as { readonly server?: string } | null)?.server === (await logOwner(source, signal))) return null;
  const { gtidSet } = await currentPosition(source, signal);
  if (!config.enableGtid || gtidSet === null) return "its checkpoint is a position in another server's binlog";
  const missing =
    source.flavor === "mariadb"
      ? await unknownToMariadb(source, gtids, signal)
      : gtidSetSubtract(parseGtidSet(gtids, "mysql"), gtidSet).toString();
  return missing === "" ? null : `that server lacks ${missing}, which the target already has`;
}

/** A replica can also go on from the very transaction at which it was set up, which is all that it knows of an idle domain. */
async function unknownToMariadb(source: Connection, gtids: string, signal: AbortSignal): Promise<string> {
  const [state, applied] = (await source.query("SELECT @@GLOBAL.gtid_binlog_state, @@GLOBAL.gtid_slave_pos", signal)).rows[0] ?? [];
  const last = new Set(applied?.split(","));
  return beyondBinlogState(gtids, state ?? "")
    .filter((gtid) => !last.has(gtid))
    .join();
}
