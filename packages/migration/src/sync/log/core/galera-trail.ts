/**
 * Each node of a Galera cluster numbers the transactions in its own binlog, so one GTID may name different transactions on two nodes.
 * The id in a commit event is the cluster's, and the same everywhere. A trail ties the two together.
 */
import { crc32 } from "@skein/base";
import { type BinlogEvent, type GtidSet, gtidSetHas, parseGtidSet } from "@skein/mysql";

/** The latest commit that was read, and the transactions without a commit event, such as schema changes, that followed it. */
export interface GaleraTrail {
  /** Only this domain counts, since the others hold what a node wrote for itself. Null without `wsrep_gtid_mode`. */
  readonly domain: string | null;
  /** The GTID sets at its two ends. */
  readonly before: string;
  readonly through: string;
  readonly transactionCount: number;
  readonly checksum: number;
}

export function emptyTrail(domain: string | null, at: string): GaleraTrail {
  return { domain, before: at, through: at, transactionCount: 0, checksum: 0 };
}

/** Extends a trail by the transactions of a stream that lie beyond it. */
export class TrailReader {
  trail: GaleraTrail;
  readonly #known: GtidSet;
  #open: { readonly gtid: string; readonly before: GtidSet } | null = null;

  constructor(trail: GaleraTrail) {
    this.trail = trail;
    this.#known = parseGtidSet(trail.through, "mariadb");
  }

  /** True if the event ends a transaction that counts. */
  read(event: BinlogEvent): boolean {
    if (event.kind === "gtid") {
      const { gtid, end } = event;
      this.#open = gtid !== null && end.gtidSet !== null && this.#counts(gtid) ? { gtid, before: end.gtidSet } : null;
    }
    if (!event.endsTransaction || this.#open === null) return false;
    const { gtid, before } = this.#open;
    this.#open = null;
    const { domain, ...former } = event.kind === "xid" ? emptyTrail(this.trail.domain, before.toString()) : this.trail;
    const mark = event.kind === "xid" ? event.xid : event.kind === "query" ? event.sql : "";
    this.trail = {
      domain,
      before: former.before,
      through: before.add(gtid).toString(),
      transactionCount: former.transactionCount + 1,
      checksum: crc32(Buffer.from(`${former.checksum} ${gtid} ${mark}`)),
    };
    return true;
  }

  #counts(gtid: string): boolean {
    const { domain } = this.trail;
    return (domain === null || gtid.startsWith(`${domain}-`)) && !gtidSetHas(this.#known, gtid);
  }
}
