import type { World } from "@skein/base";
import { inParallel, type LogFile } from "../pages/files.ts";
import type { Cell } from "../pages/page.ts";
import type { PageFile } from "../pages/page-file.ts";
import { applyRecords } from "./core/records.ts";
import { mustRestore, planReplay } from "./core/replay.ts";
import { type Archive, LogRing } from "./log-ring.ts";

export interface RecoveryOptions {
  readonly world: World;
  readonly archive?: Archive;
  /** Ends a damaged log at the damage instead of failing. */
  readonly isSalvaging?: boolean;
}

/**
 * Brings the data file up to date, empties all logs and returns the highest LSN. No other node may write meanwhile.
 * It can be interrupted anywhere and repeated.
 */
export async function recover(
  file: PageFile,
  files: ReadonlyMap<number, readonly LogFile[]>,
  { world, archive, isSalvaging = false }: RecoveryOptions,
): Promise<number> {
  const logs = [];
  for (const [seqno, own] of files) logs.push(await readLog(seqno, own));
  for (const { damage } of logs) {
    if (damage === undefined) continue;
    if (!isSalvaging) throw damage;
    world.log.error("-SALVAGE gives up the rest of a redo log", { error: damage });
  }
  const { lsn, images } = planReplay(logs);
  await inParallel([...images], async ([id, image]) => {
    if (mustRestore(image, await file.storedLsn(id))) await file.write(id, image.page);
  });
  await file.sync();
  for (const { ring, end, damage } of logs) {
    await ring.archive(end, archive);
    await ring.advance({ checkpoint: end, lsn, salt: world.random.u32() });
    if (damage !== undefined || !ring.fillsFiles) await ring.reshape();
  }
  return lsn;
}

async function readLog(seqno: number, files: readonly LogFile[]) {
  // A lost node's last package may be readable but not durable, and no page must be durable before its redo.
  for (const file of files) await file.sync();
  const ring = await LogRing.open(seqno, files);
  const pages = new Map<number, { lsn: number; cells: Cell[] }>();
  const { position: end, damage } = await ring.replay((records) => applyRecords(pages, records));
  return { ring, end, damage, pages, checkpointLsn: ring.header.lsn };
}
