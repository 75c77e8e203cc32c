import type { Random } from "@skein/base";
import { inParallel, type LogFile } from "../pages/files.ts";
import type { Cell } from "../pages/page.ts";
import type { PageFile } from "../pages/page-file.ts";
import { applyRecords } from "./core/records.ts";
import { mustRestore, planReplay } from "./core/replay.ts";
import { type Archive, LogRing } from "./log-ring.ts";

/**
 * Brings the data file up to date, empties all logs and returns the highest LSN. No other node may write meanwhile.
 * It can be interrupted anywhere and repeated.
 */
export async function recover(
  file: PageFile,
  files: ReadonlyMap<number, readonly LogFile[]>,
  random: Random,
  archive?: Archive,
): Promise<number> {
  const logs = [];
  for (const [seqno, own] of files) logs.push(await readLog(seqno, own));
  const { lsn, images } = planReplay(logs);
  await inParallel([...images], async ([id, image]) => {
    if (mustRestore(image, await file.storedLsn(id))) await file.write(id, image.page);
  });
  await file.sync();
  for (const { ring, end } of logs) {
    await ring.archive(end, archive);
    await ring.advance({ checkpoint: end, lsn, salt: random.u32() });
  }
  return lsn;
}

async function readLog(seqno: number, files: readonly LogFile[]) {
  // A lost node's last package may be readable but not durable, and no page must be durable before its redo.
  for (const file of files) await file.sync();
  const ring = await LogRing.open(seqno, files);
  const pages = new Map<number, { lsn: number; cells: Cell[] }>();
  const end = await ring.replay((records) => applyRecords(pages, records));
  return { ring, end, pages, checkpointLsn: ring.header.lsn };
}
