import type { Random } from "@skein/base";
import { inParallel, type LogFile } from "../pages/files.ts";
import { type Cell, cellsBytes, type Page } from "../pages/page.ts";
import type { PageFile } from "../pages/page-file.ts";
import { type Archive, LogRing } from "./log-ring.ts";
import { applyRecords } from "./records.ts";

/**
 * Brings the data file up to date, empties all logs and returns the highest LSN. No other node may write meanwhile.
 * It can be interrupted anywhere and repeated.
 */
export async function recover(
  file: PageFile,
  logs: ReadonlyMap<number, readonly LogFile[]>,
  random: Random,
  archive?: Archive,
): Promise<number> {
  const newest = new Map<number, Page>();
  const ends = new Map<LogRing, number>();
  let lsn = 0;
  for (const [seqno, files] of logs) {
    const ring = await LogRing.open(seqno, files);
    const pages = new Map<number, { lsn: number; cells: Cell[] }>();
    ends.set(ring, await ring.replay((records) => applyRecords(pages, records)));
    lsn = Math.max(lsn, ring.header.lsn);
    for (const [id, page] of pages) {
      lsn = Math.max(lsn, page.lsn);
      if (page.lsn > (newest.get(id)?.lsn ?? 0)) newest.set(id, { ...page, bytes: cellsBytes(page.cells) });
    }
  }
  await inParallel([...newest], async ([id, page]) => {
    // An equal page is written again, since it may have reached only one mirror.
    if (page.lsn >= ((await file.read(id))?.lsn ?? 0)) await file.write(id, page);
  });
  await file.sync();
  for (const [ring, checkpoint] of ends) await ring.advance({ checkpoint, lsn, salt: random.u32() }, archive);
  return lsn;
}
