/** Collations that the target lacks, and replaces by one that does not behave the same. */
import type { CodedError } from "@skein/base";
import {
  canonicalCollation,
  type DdlDialect,
  mapCollation,
  type ServerFlavor,
  type TableDefinition,
  type TrackedChange,
} from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { isUnicodeCroatian } from "../../target/core/stricter-keys.ts";

/** One warning per collation, however many columns have it. `known` are those of a TiDB target. */
export function collationRisks(
  collations: Iterable<string>,
  sources: readonly ServerFlavor[],
  dialect: DdlDialect,
  known?: ReadonlySet<string>,
): CodedError[] {
  const isOtherFamily = sources.some((flavor) => (flavor === "mariadb") !== (dialect === "mariadb"));
  return [...new Set(collations)].flatMap((own) => {
    const other = canonicalCollation(mapCollation(own, dialect, known).name);
    if (own !== other) return isEquivalent(own, other) ? [] : dmErrors.nearestCollation([own, other]);
    // MariaDB takes MySQL's names, and keeps its own rules for them.
    return isOtherFamily && (/_0900_a/.test(own) || hasOtherRules(own, other)) ? dmErrors.nearestCollation([own, `another ${other}`]) : [];
  });
}

export const collationsOf = ({ columns }: TableDefinition): string[] => columns.flatMap(({ type }) => type.collation ?? []);

/** Those that a replicated statement brings. A schema's own was named by the prechecks, or when the schema got it. */
export function newCollations(change: TrackedChange, ofSchema: (schema: string) => string | undefined): string[] {
  if (change.kind === "schemaCreated" || change.kind === "schemaAltered") return [change.schema.collation];
  if (change.kind !== "tableCreated" && change.kind !== "tableAltered") return [];
  const named = [ofSchema(change.table.schema), ...(change.kind === "tableAltered" ? collationsOf(change.before) : [])];
  return collationsOf(change.table).filter((collation) => !named.includes(collation));
}

/** Of the newest collations only the binary ones are alike. The others differ in Hangul, in Catalan's l·l, and in ß within a CHAR. */
function isEquivalent(own: string, other: string): boolean {
  return [own, other].every((name) => /^utf8mb4_(?:0900|nopad)_bin$/.test(name));
}

/** Whether the other family's nearest collation treats accents or letter case differently. Each family has its own rules for a language. */
export function hasOtherRules(own: string, other: string): boolean {
  if (isUnicodeCroatian(own)) return true;
  const [was, now] = [own, other].map((name) =>
    /(?:(?<=utf8mb4_)(\w+_)?0900_|uca1400_((?!nopad)[^_]+_)?(?:nopad_)?)(a._c.\w*)$/.exec(name),
  );
  const hasLanguage = (parts: RegExpExecArray) => (parts[1] ?? parts[2]) !== undefined;
  return was != null && now != null && (was[3] !== now[3] || hasLanguage(was) || hasLanguage(now));
}
