import type { World } from "@skein/base";
import { inParallel, type LogFile } from "../pages/files.ts";
import type { Cell } from "../pages/page.ts";
import type { PageFile } from "../pages/page-file.ts";
import { applyRecords } from "./core/records.ts";
import { mustRestore, planReplay } from "./core/replay.ts";
import { type Archive, formatLog, HeadlessLog, LogRing } from "./log-ring.ts";

export interface RecoveryOptions {
  readonly world: World;
  readonly archive?: Archive;
  /** Ends a damaged log at the damage, and formats one without a header, instead of failing. */
  readonly isSalvaging?: boolean;
  readonly onSalvage?: (seqno: number) => void;
}

/**
 * Brings the data file up to date, empties all logs and returns the highest LSN. No other node may write meanwhile.
 * It can be interrupted anywhere and repeated.
 */
export async function recover(
  file: PageFile,
  files: ReadonlyMap<number, readonly LogFile[]>,
  { world, archive, isSalvaging = false, onSalvage }: RecoveryOptions,
): Promise<number> {
  const giveUp = (seqno: number, damage: Error) => {
    if (!isSalvaging) throw damage;
    world.log.error("-SALVAGE gives up the rest of a redo log", { seqno, error: damage });
    onSalvage?.(seqno);
  };
  const logs = [];
  const headless: (readonly LogFile[])[] = [];
  for (const [seqno, own] of files) {
    try {
      logs.push(await readLog(seqno, own));
    } catch (error) {
      if (!(error instanceof HeadlessLog)) throw error;
      giveUp(seqno, error);
      headless.push(own);
    }
  }
  for (const { ring, damage } of logs) if (damage !== undefined) giveUp(ring.seqno, damage);
  const plan = planReplay(logs, headless.length > 0);
  await inParallel([...plan.images], async ([id, image]) => {
    if (mustRestore(image, await file.storedLsn(id))) await file.write(id, image.page);
  });
  await file.sync();
  // Redo that was given up may have reached the data file. Snapshots at a lower LSN would not see its rows.
  const isWhole = headless.length === 0 && logs.every(({ damage }) => damage === undefined);
  const lsn = isWhole ? plan.lsn : Math.max(plan.lsn, await file.highestLsn());
  for (const own of headless) await formatLog(world, own, lsn);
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
