/** Statements that two versions of one family read differently. */
import { isReservedLater, type QueryEvent, type ServerFlavor, tokenize } from "@skein/mysql";

/** Earlier versions of MySQL parse REFERENCES in a column definition and ignore it, and need the parent's columns elsewhere. */
const inlineReferencesSince = 90_000;
/** Earlier versions of MariaDB cannot be given the source's `character_set_collations`. */
const defaultCollationsSince = 110_200;
/** In the course of MySQL 9, such a default turned from a member's position into its name. */
const numberAsMember = /\b(?:ENUM|SET)\s*\((?=[^()]*['"]\d+['"])[^()]*\)[^,]*\bDEFAULT\s+\d/i;

interface Dialect {
  readonly flavor: ServerFlavor;
  readonly sqlMode: string;
}

export function dependsOnVersion(
  { sql, defaultCollations }: Pick<QueryEvent, "sql" | "defaultCollations">,
  dialect: Dialect,
  sourceVersion: number,
  targetVersion: number,
): boolean {
  if (sourceVersion === targetVersion) return false;
  const keywords = keywordsOf(sql, dialect, sourceVersion);
  const count = (word: string) => keywords.filter((keyword, at) => keyword === word && keywords[at - 1] !== "DROP").length;
  // An older target would skip a versioned comment that the source ran.
  if (keywords.length !== keywordsOf(sql, dialect, targetVersion).length) return true;
  if (sourceVersion < targetVersion && keywords.some((word) => isReservedLater(word, dialect.flavor, sourceVersion))) return true;
  const code = tokenize(sql, { ...dialect, version: sourceVersion })
    .map(({ start, end }) => sql.slice(start, end))
    .join(" ");
  if (lacksMysqlCollations(dialect.flavor, targetVersion) && /\bCOLLATE\W+utf8mb4_\w*0900_/i.test(code)) return true;
  if (dialect.flavor === "mariadb")
    return targetVersion < defaultCollationsSince && defaultCollations.length > 0 && keywords.some(impliesCollation);
  if (Math.max(sourceVersion, targetVersion) >= 90_000 && numberAsMember.test(code)) return true;
  if (sourceVersion < inlineReferencesSince === targetVersion < inlineReferencesSince) return false;
  return count("REFERENCES") > count("FOREIGN") || keywords.some(omitsReferencedColumns);
}

function omitsReferencedColumns(keyword: string, at: number, keywords: readonly string[]): boolean {
  return keyword === "REFERENCES" && keywords[at + (keywords[at + 2] === "." ? 4 : 2)] !== "(";
}

/** Later versions of MariaDB take the `0900` names for collations of their own. */
export const lacksMysqlCollations = (flavor: ServerFlavor, version: number): boolean => flavor === "mariadb" && version < 110_405;

/** Whether this word begins to name a charset that no COLLATE follows. */
function impliesCollation(keyword: string, at: number, keywords: readonly string[]): boolean {
  if (/^(?:NATIONAL|NCHAR|NVARCHAR|UNICODE)$/.test(keyword)) return true;
  if (keyword !== "CHARSET" && !(keyword === "SET" && /^CHAR(?:ACTER)?$/.test(keywords[at - 1] ?? ""))) return false;
  const next = at + (keywords[at + 1] === "=" ? 3 : 2);
  const collate = keywords[next] === "DEFAULT" ? next + 1 : next;
  return keywords[collate] !== "COLLATE" || keywords[collate + (keywords[collate + 1] === "=" ? 2 : 1)] === "DEFAULT";
}

function keywordsOf(sql: string, dialect: Dialect, version: number): string[] {
  return tokenize(sql, { ...dialect, version }).map(({ keyword }) => keyword);
}
