/** What a recovery writes to the data file. */
import { type Cell, cellsBytes, type Page } from "../../pages/page.ts";

/** One node's log after its records were applied. */
export interface ReplayedLog {
  /** The node's LSN at its last checkpoint, which removed no later change from the log. */
  readonly checkpointLsn: number;
  readonly pages: ReadonlyMap<number, { readonly lsn: number; readonly cells: readonly Cell[] }>;
}

export interface Replay {
  /** The highest LSN that any node has stored. */
  readonly lsn: number;
  readonly images: ReadonlyMap<number, Image>;
}

/** The newest version of a page in any log. */
export interface Image {
  readonly page: Page;
  /** Another node may have changed the page again, written it, and freed its own redo. */
  readonly mayBeOutdated: boolean;
}

/** A log that is lost with its header may have freed any later version of any page. */
export function planReplay(logs: readonly ReplayedLog[], isLogLost = false): Replay {
  const images = new Map<number, Image>();
  let highest = Math.max(0, ...logs.map(({ checkpointLsn }) => checkpointLsn));
  for (const log of logs) {
    const freedLsn = Math.max(0, ...logs.filter((other) => other !== log).map(({ checkpointLsn }) => checkpointLsn));
    for (const [id, { lsn, cells }] of log.pages) {
      highest = Math.max(highest, lsn);
      if (lsn > (images.get(id)?.page.lsn ?? 0))
        images.set(id, { page: { lsn, cells, bytes: cellsBytes(cells) }, mayBeOutdated: isLogLost || lsn < freedLsn });
    }
  }
  return { lsn: highest, images };
}

/**
 * `storedLsn` is what the page's label says, even if the rest is torn or damaged; null if the label is damaged or wiped, which no torn
 * write leaves. A damaged page must stay damaged rather than return to an older version.
 * An equal page is written again, since it may have reached only one mirror.
 */
export function mustRestore({ page, mayBeOutdated }: Image, storedLsn: number | null): boolean {
  return !mayBeOutdated || (storedLsn !== null && page.lsn >= storedLsn);
}
