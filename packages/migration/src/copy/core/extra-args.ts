/** Parses the dumper's `extra-args`. Unknown options are refused unless they are harmless. */
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { dmErrors } from "../../errors.ts";
import { type SafeRegExp, safeRegExp } from "../../filter/core/name-pattern.ts";
import type { TableFilter } from "../../filter/core/table-filter.ts";

export type Consistency = "none" | "flush" | "lock" | "snapshot" | "auto";

export interface DumperArguments {
  /** Null if not requested, in which case tables are copied in chunks. */
  readonly consistency: Consistency | null;
  readonly where: string;
  readonly statementBytes: number | null;
  readonly fileBytes: number | null;
  readonly rows: number | null;
  readonly threads: number | null;
  readonly databases: readonly string[];
  /** `schema.table` */
  readonly tables: readonly string[];
  readonly filters: readonly FilterRule[];
}

/** One `-f`: `shop.*`, `!shop.log_?`, `/^shop\d+$/.orders`. */
interface FilterRule {
  readonly isExcluded: boolean;
  readonly schema: SafeRegExp;
  readonly table: SafeRegExp;
}

/** For a running task, in which a wrong option is a coded error. */
export function argumentsOf({ dumper }: SubtaskConfig): DumperArguments {
  try {
    return parseExtraArguments(dumper.extraArgs);
  } catch (error) {
    throw dmErrors.dumpRun([(error as Error).message], error);
  }
}

/** Empty if all rows are wanted. */
export function whereOf(config: SubtaskConfig): string {
  return argumentsOf(config).where || config.dumper.where;
}

/** A `where` as part of a statement. It may end in a comment. */
export const whereSql = (where: string): string => `(${where}\n)`;

/**
 * What a copy or a dump reads. `-T` replaces the task's list, while `-B` and `-f` narrow it. Of several `-f`, the last match decides.
 * `isAddition`: only tables that a task gains are `listed`. Its others are being replicated, and must not be copied again.
 */
export function askedTables({ tables, databases, filters }: DumperArguments, listed: TableFilter, isAddition = false): TableFilter {
  const isNamed = (schema: string, table: string) =>
    tables.includes(`${schema}.${table}`) && (!isAddition || listed.tableAllowed(schema, table));
  if (tables.length > 0) return { schemaAllowed: () => false, tableAllowed: isNamed };
  const isInDatabases = (schema: string) => databases.length === 0 || databases.includes(schema);
  const schemaAllowed = (schema: string) =>
    listed.schemaAllowed(schema) &&
    isInDatabases(schema) &&
    (filters.length === 0 || filters.some((rule) => !rule.isExcluded && rule.schema.test(schema)));
  const tableAllowed = (schema: string, table: string) =>
    listed.tableAllowed(schema, table) &&
    isInDatabases(schema) &&
    (filters.length === 0 || filters.findLast((rule) => rule.schema.test(schema) && rule.table.test(table))?.isExcluded === false);
  return { schemaAllowed, tableAllowed };
}

const namePattern = /\/(?:\\.|[^/\\])+\/|`(?:``|[^`])+`|(?:\\.|[^.\\`/@"])+/.source;
const filterRule = new RegExp(`^(!?)(${namePattern})\\.(${namePattern})$`);

function parseFilterRule(text: string): FilterRule {
  const [, not, schema, table] = filterRule.exec(text.trim()) ?? [];
  if (schema === undefined || table === undefined) throw new RangeError(`extra-args: -f: ${text} is not of the form schema.table`);
  try {
    return { isExcluded: not === "!", schema: safeRegExp(nameSource(schema), "is"), table: safeRegExp(nameSource(table), "is") };
  } catch (error) {
    throw new RangeError(`extra-args: -f: ${(error as Error).message}`, { cause: error });
  }
}

/** As a regular expression. */
function nameSource(pattern: string): string {
  const escaped = (text: string) => text.replaceAll(/[\\^$.*+?()[\]{}|]/g, "\\$&");
  if (pattern.startsWith("/")) return pattern.slice(1, -1);
  if (pattern.startsWith("`")) return `^${escaped(pattern.slice(1, -1).replaceAll("``", "`"))}$`;
  const source = pattern.replaceAll(/\\.|\[[^\]]+\]|./gsu, (part) => {
    if (part === "*" || part === "?") return part === "*" ? ".*" : ".";
    return /^\[./.test(part) ? part.replace("[!", "[^") : escaped(part.replace(/^\\/, ""));
  });
  return `^${source}$`;
}

/** Words of a command line: quotes hold spaces together. */
function splitArguments(text: string): string[] {
  const words: string[] = [];
  for (const [, single, double, bare] of text.matchAll(/'([^']*)'|"([^"]*)"|((?:[^\s'"]|=?(?:'[^']*'|"[^"]*"))+)/g)) {
    const word = single ?? double ?? bare ?? "";
    words.push(bare === undefined ? word : word.replaceAll(/'([^']*)'|"([^"]*)"/g, (_, a?: string, b?: string) => a ?? b ?? ""));
  }
  return words;
}

/** `64`, `64M`, `64MiB`: bytes; a bare number counts `unit` bytes. */
export function parseSize(text: string, unit: number): number | null {
  const found = /^(\d+)\s*([kmg]?)(?:i?b)?$/i.exec(text.trim());
  if (found === null) return null;
  const scale = { "": unit, k: 1024, m: 1024 ** 2, g: 1024 ** 3 }[(found[2] ?? "").toLowerCase()] ?? unit;
  return Number(found[1]) * scale;
}

/** Throws a RangeError that names the argument. */
export function parseExtraArguments(text: string): DumperArguments {
  const words = splitArguments(text);
  const result = {
    consistency: null as Consistency | null,
    where: "",
    statementBytes: null as number | null,
    fileBytes: null as number | null,
    rows: null as number | null,
    threads: null as number | null,
    databases: [] as string[],
    tables: [] as string[],
    filters: [] as FilterRule[],
  };
  for (let index = 0; index < words.length; index++) {
    const word = words[index] as string;
    const equals = word.startsWith("--") ? word.indexOf("=") : -1;
    const name = equals === -1 ? word : word.slice(0, equals);
    const value = (): string => {
      if (equals !== -1) return word.slice(equals + 1);
      const next = words[++index];
      if (next === undefined) throw new RangeError(`extra-args: ${name} needs a value`);
      return next;
    };
    const names = () => value().split(/\s*,\s*/);
    const size = (unit: number): number => {
      const given = value();
      const bytes = parseSize(given, unit);
      if (bytes === null) throw new RangeError(`extra-args: ${name}: ${given} is not a size`);
      return bytes;
    };
    switch (name) {
      case "--consistency": {
        const given = value();
        if (!["none", "flush", "lock", "snapshot", "auto"].includes(given))
          throw new RangeError(`extra-args: --consistency: unknown value ${given}`);
        result.consistency = given as Consistency;
        break;
      }
      case "--no-locks":
        result.consistency = "none";
        if (equals !== -1 && value() === "false") result.consistency = "auto";
        break;
      case "--transactional-consistency":
        if (equals === -1 || value() !== "false") result.consistency ??= "auto";
        break;
      case "--where":
        result.where = value();
        break;
      case "-s":
      case "--statement-size":
        result.statementBytes = size(1);
        break;
      case "-F":
      case "--filesize":
        result.fileBytes = size(1024 ** 2);
        break;
      case "-r":
      case "--rows":
        result.rows = size(1);
        break;
      case "-t":
      case "--threads":
        result.threads = size(1);
        break;
      case "-B":
      case "--database":
        result.databases.push(...names());
        break;
      case "-T":
      case "--tables-list":
        result.tables.push(...names());
        break;
      case "-f":
      case "--filter":
        result.filters.push(parseFilterRule(value()));
        break;
      case "-W":
      case "--no-views":
      case "--escape-backslash":
        if (equals !== -1) value();
        break;
      case "--ca":
      case "--cert":
      case "--key":
      case "--snapshot":
        throw new RangeError(`extra-args: ${name} is not allowed: connection settings belong in the source's configuration`);
      default:
        throw new RangeError(`extra-args: unknown option ${word}`);
    }
  }
  if (result.filters.length > 0 && result.filters.every(({ isExcluded }) => isExcluded))
    throw new RangeError("extra-args: -f only excludes tables, so nothing would be copied; put -f '*.*' first");
  return result;
}
