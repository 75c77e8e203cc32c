/** GTID sets of both families behind one set of functions; sets of different families do not compare. */
import { MariadbGtidSet, parseMariadbGtidSet } from "./mariadb-gtid-set.ts";
import { MysqlGtidSet, parseMysqlGtidSet } from "./mysql-gtid-set.ts";

export type GtidSet = MysqlGtidSet | MariadbGtidSet;

export function emptyGtidSet(flavor: "mysql" | "mariadb"): GtidSet {
  return flavor === "mysql" ? new MysqlGtidSet() : new MariadbGtidSet();
}

/** Throws a RangeError unless the text is a set of that family. An empty text is the empty set. */
export function parseGtidSet(text: string, flavor: "mysql" | "mariadb"): GtidSet {
  return flavor === "mysql" ? parseMysqlGtidSet(text) : parseMariadbGtidSet(text);
}

/** Detects the family of a set; null if the text is empty. */
export function gtidFlavorOf(text: string): "mysql" | "mariadb" | null {
  const trimmed = text.trim();
  if (trimmed === "") return null;
  return /^\d{1,10}-\d{1,10}-\d{1,20}\s*(,|$)/.test(trimmed) ? "mariadb" : "mysql";
}

export function gtidSetContains(set: GtidSet, other: GtidSet): boolean {
  if (set.flavor === "mysql") return other.flavor === "mysql" ? set.contains(other) : other.isEmpty;
  return other.flavor === "mariadb" ? set.contains(other) : other.isEmpty;
}

export function gtidSetUnion(set: GtidSet, other: GtidSet): GtidSet {
  if (other.isEmpty) return set;
  if (set.isEmpty) return other;
  if (set.flavor === "mysql" && other.flavor === "mysql") return set.union(other);
  if (set.flavor === "mariadb" && other.flavor === "mariadb") return set.union(other);
  throw new RangeError("MySQL and MariaDB GTID sets cannot be combined");
}

export function gtidSetSubtract(set: GtidSet, other: GtidSet): GtidSet {
  if (set.flavor === "mysql") return other.flavor === "mysql" ? set.subtract(other) : set;
  return other.flavor === "mariadb" ? set.subtract(other) : set;
}

/** Whether the set contains a transaction such as `uuid:7` or `0-1-7`. A MariaDB set contains all up to each domain's last number. */
export function gtidSetHas(set: GtidSet, gtid: string): boolean {
  return set.hasGtid(gtid);
}

/** The intersection of two sets. */
export function gtidSetIntersect(set: GtidSet, other: GtidSet): GtidSet {
  if (set.flavor === "mysql" && other.flavor === "mysql") return set.subtract(set.subtract(other));
  if (set.flavor === "mariadb" && other.flavor === "mariadb") return set.intersect(other);
  return emptyGtidSet(set.flavor);
}

/** Adds this transaction and the next `count` of its server (MySQL) or domain (MariaDB). */
export function gtidSetAhead(set: GtidSet, gtid: string, count: bigint): GtidSet {
  return set.ahead(gtid, count);
}
