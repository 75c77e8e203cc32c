/**
 * Turns the source's SHOW CREATE TABLE into a statement for a target of the same family. Reusing the text preserves features that Skein
 * does not model. Names are routed, and details that the servers omit are added.
 */
import { type ColumnDefinition, outlineStatement, quoteIdentifier, quoteText, schemaOfName, type TableDefinition } from "@skein/mysql";
import { type NameRoutes, type PlaceName, writtenStatement } from "../../sync/ddl/core/written-statement.ts";
import { withoutNextNumber } from "./counter-text.ts";

export interface CreateTextOptions {
  readonly flavor: "mysql" | "mariadb";
  readonly routes: NameRoutes;
  /** Indexes that are added later. */
  readonly without: ReadonlySet<string>;
  /** Reference systems of spatial columns, which MariaDB's text does not say. */
  readonly referenceSystems: ReadonlyMap<string, number>;
}

export interface CreateText {
  readonly text: string;
  /** Default schema in the target; empty when no name needs one. */
  readonly schema: string;
  /** Sequences in the target that defaults name. */
  readonly sequences: readonly PlaceName[];
  /** See `clausesDroppingDefaults`. */
  readonly afterwards: readonly string[];
}

/** Older servers omit a charset's default collation, and the Unicode defaults have since changed. */
const saysLessThanItMeans = /\b(?:CHARSET=|CHARACTER SET )(?:utf8|ucs2|utf16|utf32)\w*(?! COLLATE)\b/;

/** Null if the text means something else at another server of the family. */
export function createText(text: string, definition: TableDefinition, options: CreateTextOptions): CreateText | null {
  if (saysLessThanItMeans.test(text)) return null;
  const complete = withReferenceSystems(text, options.referenceSystems);
  const lines = linesOf(complete);
  const end = lines.findLastIndex((line) => line.startsWith(")"));
  const items = lines.slice(1, end).map((line) => line.replace(/,$/, ""));
  const omitted = [...options.without].flatMap((name) => ["KEY", "FULLTEXT KEY"].map((kind) => `  ${kind} ${quoteIdentifier(name)} `));
  const kept = items.filter((item) => !omitted.some((head) => item.startsWith(head)));
  for (const column of definition.columns) {
    const head = `  ${quoteIdentifier(column.name)} `;
    const at = kept.findIndex((item) => item.startsWith(head));
    const item = kept[at];
    if (item === undefined) continue;
    // AUTO_INCREMENT implicitly makes it NOT NULL.
    if (column.autoIncrement === true && !item.includes(" NOT NULL")) kept[at] = item.replace(" AUTO_INCREMENT", " AUTO_INCREMENT NULL");
  }
  // ARCHIVE refuses ids below its counter, so let the copied rows advance it.
  const last = lines.slice(end).map((line) => (line.startsWith(") ENGINE=ARCHIVE ") ? withoutNextNumber(line) : line));
  const whole = [lines[0], kept.join(",\n"), ...last].join("\n");
  const outline = outlineStatement(whole, { flavor: options.flavor });
  if (outline === null) return null;
  const sequences = outline.names
    .filter(({ role }) => role === "sequence")
    .map((name) => options.routes.table(schemaOfName(name, outline, definition.schema), name.name));
  const { text: routed, schema } = writtenStatement(whole, outline, definition.schema, options.routes);
  return { text: routed, schema, sequences, afterwards: clausesDroppingDefaults(complete, definition, options.flavor) };
}

/**
 * No CREATE TABLE can say that a nullable column has no default, not even NULL, so that takes an ALTER with these clauses. `text` is the
 * table as a server prints it.
 */
export function clausesDroppingDefaults(text: string, { columns }: TableDefinition, flavor: CreateTextOptions["flavor"]): string[] {
  const lines = columns.some(hasNoDefault) ? linesOf(text).slice(1) : [];
  return columns.flatMap((column, at) => {
    const [name, line, previous] = [quoteIdentifier(column.name), lines[at], columns[at - 1]];
    if (!hasNoDefault(column) || line?.startsWith(`  ${name} `) !== true) return [];
    const drop = `ALTER COLUMN ${name} DROP DEFAULT`;
    // MariaDB keeps the NULL, unless the statement also gives the column its place.
    const place = previous === undefined ? "FIRST" : `AFTER ${quoteIdentifier(previous.name)}`;
    return flavor === "mysql" ? [drop] : [`MODIFY ${line.trim().replace(/,$/, "")} ${place}`, drop];
  });
}

/** Adds the reference systems of spatial columns, which MariaDB does not print. */
export function withReferenceSystems(text: string, systems: ReadonlyMap<string, number>): string {
  return text.replaceAll(/^ {2}`((?:[^`]|``)+)` \w+/gm, (head, name: string) => {
    const system = systems.get(name.replaceAll("``", "`")) ?? 0;
    return system === 0 ? head : `${head} /*M! REF_SYSTEM_ID=${system} */`;
  });
}

/** By column, where the printed default is rounded or lacks an emoji. */
export type ExactDefaults = ReadonlyMap<string, number | string>;

const floatDefault = /^( {2}`((?:[^`]|``)+)` float(?!\()[^'\n]*? DEFAULT )'?([-+.\de]+)'?/gm;
const textDefault = /^( {2}`((?:[^`]|``)+)` (?:var)?char\([^'\n]*? DEFAULT )'(?:[^'\\]|''|\\.)*'/gm;

export function withExactDefaults(text: string, defaults: ExactDefaults): string {
  const replace = (printed: string, head: string, name: string) => {
    const exact = defaults.get(name.replaceAll("``", "`"));
    return exact === undefined ? printed : `${head}${typeof exact === "string" ? quoteText(exact) : exact}`;
  };
  return text.replaceAll(floatDefault, replace).replaceAll(textDefault, replace);
}

/** Those that `withExactDefaults` has put into the text. */
export function floatDefaultsIn(text: string): ReadonlyMap<string, number> {
  const all = [...text.matchAll(floatDefault)].map(([, , name = "", value]) => [name.replaceAll("``", "`"), Number(value)] as const);
  return new Map(all.filter(([, value]) => Number.isFinite(value) && value !== Number(value.toPrecision(6))));
}

/** One entry per column, index and check, even if a name or string contains line breaks. */
function linesOf(text: string): string[] {
  const lines: string[] = [];
  let start = 0;
  for (const { 0: part, index } of text.matchAll(/'(?:[^'\\]|''|\\.)*'|`(?:[^`]|``)*`|\n/gs)) {
    if (part !== "\n") continue;
    lines.push(text.slice(start, index));
    start = index + 1;
  }
  return [...lines, text.slice(start)];
}

/** A nullable column gets `DEFAULT NULL` unless a statement drops it. The default of a TIMESTAMP depends on the session instead. */
function hasNoDefault({ nullable, type, defaultSql, generated, autoIncrement }: ColumnDefinition): boolean {
  return nullable && defaultSql === undefined && generated === undefined && autoIncrement !== true && type.name !== "timestamp";
}
