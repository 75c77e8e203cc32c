/**
 * Finds where a generated column turns one kind of value into another. Servers agree on what the common functions do with the values that
 * they are meant for, and differ in how they round, print and parse on the way there.
 */
import { type Ast, type ColumnDefinition, type ColumnType, findColumn, typeFacts } from "@skein/mysql";
import { ExpressionError, parseFilter } from "../../expression/core/parse.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";

/** `computed` is a decimal whose digits the server has chosen, `formatted` a literal or a printed date, `fraction` has parts of seconds. */
type Kind =
  | ("null" | "integer" | "decimal" | "computed" | "float")
  | ("formatted" | "text" | "member" | "bytes")
  | ("date" | "datetime" | "fraction" | "time" | "year")
  | "other";

/** A generated column, a default, or without a type the expression of a check or an index. */
export type Computed = Pick<ColumnDefinition, "generated"> & { readonly type?: ColumnType | undefined };

export interface Conversions {
  /** It uses only functions and conversions that all kinds of server are known to perform alike. */
  readonly arePortable: boolean;
  /** Whether 30 February becomes a date or NULL then depends on `sql_mode`. */
  readonly parsesDates: boolean;
  /** It prints a computed decimal, converts a YEAR, searches text, mixes kinds of time, or calls a rare function. Versions of MySQL may differ in these. */
  readonly dependsOnVersion: boolean;
  /** It compares text whose collation is a default of the server or the session, since no column or COLLATE gives one. */
  readonly comparesByDefault: boolean;
  /** It prints a date by a format that is not a literal, and so may have the name of a month or day. */
  readonly computesFormat: boolean;
}

const numbers: readonly Kind[] = ["integer", "decimal", "computed", "float"];
const texts: readonly Kind[] = ["text", "formatted", "member"];
const moments: readonly Kind[] = ["date", "datetime", "fraction"];

/** Besides its own kind. */
const portableInto: Readonly<Record<Kind, readonly Kind[]>> = {
  null: [],
  integer: ["decimal", "computed", "float", "text"],
  decimal: ["integer", "computed", "float", "text"],
  computed: ["integer", "decimal", "float"],
  float: [],
  formatted: ["text", "member", "bytes", "time", ...moments],
  text: ["member", "bytes"],
  member: ["text"],
  bytes: [],
  date: ["datetime", "fraction", "text"],
  datetime: ["date", "fraction", "text"],
  fraction: ["text"],
  time: [],
  year: [],
  other: [],
};

/** A `string` is text or bytes, and a `moment` has a date. The last parameter repeats. */
type Parameter = Kind | "string" | "moment";
type Signature = readonly [result: Kind, first: Parameter, ...rest: Parameter[]];

/** The functions that the families compute alike, and those that have a warning of their own. */
const signatures = new Map(
  (
    [
      ["concat concat_ws lower lcase upper ucase ltrim rtrim trim replace reverse", ["text", "text"]],
      ["left right substr substring", ["text", "text", "integer"]],
      ["substring_index", ["text", "text", "text", "integer"]],
      ["char_length character_length length octet_length bit_length crc32 ascii ord", ["integer", "string"]],
      ["md5 sha sha1 hex charset collation", ["text", "string"]],
      ["sha2", ["text", "string", "integer"]],
      ["unhex", ["bytes", "text"]],
      ["date", ["date", "moment"]],
      ["year quarter month day dayofmonth dayofweek dayofyear weekday hour minute second to_days datediff", ["integer", "moment"]],
      ["week", ["integer", "moment", "integer"]],
      ["extract", ["integer", "text", "moment"]],
      ["monthname dayname date_format", ["formatted", "moment", "text"]],
      ["from_unixtime", ["datetime", "integer", "text"]],
      ["unix_timestamp", ["integer", "moment"]],
    ] satisfies [string, Signature][]
  ).flatMap(([names, signature]) => names.split(" ").map((name): [string, Signature] => [name, signature])),
);

/** Other common functions that are alike in MySQL 8.0 and 9.7, apart from the uses that are picked out below. */
const sameInMysqlSeries = new Set(
  `addtime subtime timediff timestamp timestampdiff time time_to_sec sec_to_time last_day yearweek weekofyear to_seconds microsecond
  bit_count sqrt greatest least conv format strcmp field elt repeat quote soundex to_base64 mid lpad rpad regexp_like regexp_replace
  regexp_substr json_extract json_unquote json_value json_type json_keys json_length json_depth json_valid json_contains json_object`.split(
    /\s+/,
  ),
);

const withoutArguments: readonly (readonly [RegExp, Kind])[] = [
  [/^json_(?:array|object)$/, "null"],
  [/^(?:now|current_timestamp|utc_timestamp)$/, "datetime"],
  [/^(?:curdate|current_date|utc_date)$/, "date"],
  [/^(?:curtime|current_time|utc_time)$/, "time"],
  [/^uuid$/, "text"],
];

/** The other functions give their text the session's collation. */
const keepsCollation =
  /^(?:concat(?:_ws)?|lower|upper|[lu]case|[lr]?trim|replace|reverse|left|right|mid|insert|[lr]pad|(?:substr|json_|regexp_)\w*|if|ifnull|nullif|coalesce)$/;
/** MySQL 8.0 finds only text with as many bytes as it looks for, inserts beyond the end, and pads with nothing to an empty string. */
const changedTextCall = /\b(?:locate|instr|position|find_in_set|insert|[lr]pad)\(/i;
const numericCalls = /^(?:abs|ceil|ceiling|floor|mod|round|sign|truncate)$/;
const needsValidDate = /^(?:date_add|date_sub|datediff|to_days|dayofweek|dayofyear|weekday|week|dayname)$/;
const otherDateCalls = /^(?:str_to_date|last_day|timestamp|timestampdiff|yearweek|weekofyear|to_seconds|convert_tz)$/;

export function conversionsOf({ type, generated }: Computed, columns: readonly ColumnDefinition[]): Conversions {
  const walk = new Walk(columns);
  try {
    if (generated !== undefined) walk.store(parseFilter(bytesOf(generated.expression)), type);
  } catch (error) {
    if (!(error instanceof ExpressionError)) throw error;
    const parsesDates = moments.includes(kindOfType(type));
    const dependsOnVersion = changedTextCall.test(generated?.expression ?? "");
    return { arePortable: false, parsesDates, dependsOnVersion, comparesByDefault: false, computesFormat: false };
  }
  return walk;
}

class Walk {
  arePortable = true;
  parsesDates = false;
  dependsOnVersion = false;
  comparesByDefault = false;
  computesFormat = false;
  readonly #columns: readonly ColumnDefinition[];

  constructor(columns: readonly ColumnDefinition[]) {
    this.#columns = columns;
  }

  /** Without a `type`, the value is kept as it is. */
  store(node: Ast.Expression, type: ColumnType | undefined): void {
    const kind = this.#kind(node);
    if (type !== undefined) this.#convert(kind, kindOfType(type));
  }

  #kind(node: Ast.Expression): Kind {
    if (node.kind === "literal") return literalKinds[node.type];
    if (node.kind === "column") return kindOfType(findColumn(this.#columns, node.name)?.type);
    if (node.kind === "collate") return this.#kind(node.operand);
    if (node.kind === "cast") return this.#cast(this.#kind(node.operand), node.type);
    if (node.kind === "operation") return this.#operation(node.operator, node.args);
    if (node.kind === "call") return this.#call(node.name, node.args);
    if (node.kind !== "case") return this.#unknown();
    for (const { when } of node.branches) {
      if (node.operand === undefined) this.#kind(when);
      else this.#compare([node.operand, when]);
    }
    return this.#common(this.#kinds(resultsOf(node)));
  }

  #cast(from: Kind, type: ColumnType): Kind {
    const to = kindOfType(type);
    if (to === "bytes" && type.length !== undefined) this.#unknown();
    this.#convert(from, to === "date" ? "moment" : to);
    return to;
  }

  #operation(operator: Ast.Operator, args: readonly Ast.Expression[]): Kind {
    if (/^(?:[-+*/%]|div|negate)$/.test(operator)) return this.#arithmetic(operator, args);
    if (/^(?:[<=>]=?|<=>|<>|in|between)$/.test(operator)) this.#compare(args);
    else {
      const kinds = this.#kinds(args);
      for (const kind of kinds) this.#convert(kind, operandOf(operator, kind));
      if (operator === "like") this.#checkCollation(args, kinds);
    }
    return "integer";
  }

  #call(name: string, args: readonly Ast.Expression[]): Kind {
    if (numericCalls.test(name)) return this.#arithmetic(name, args);
    if (name === "isnull") return this.#operation("isNull", args);
    if (name === "nullif") return this.#nullIf(args);
    if (name === "coalesce" || name === "ifnull") return this.#common(this.#kinds(args));
    if (name === "if") {
      this.#operation("isTrue", args.slice(0, 1));
      return this.#common(this.#kinds(args.slice(1)));
    }
    const kinds = args.map((arg) => this.#kind(arg));
    const [first = "null", second = "null"] = kinds;
    if (mixesTimes(name, kinds) || isChangedTextCall(name, args) || extractsDayAndTime(name, args)) this.dependsOnVersion = true;
    if (/^(?:date_format|from_unixtime)$/.test(name) && (args[1]?.kind ?? "literal") !== "literal") this.computesFormat = true;
    if (isUnportableCall(name, args)) this.#unknown();
    if (hasDisputedEdge(name, args)) this.#differsEverywhere();
    if (name === "date_add" || name === "date_sub") {
      this.#convert(first, "moment");
      const unit = args[2];
      if (second !== "integer" || unit?.kind !== "literal" || unit.value.includes("microsecond")) this.#unknown();
      return first === "fraction" ? first : "datetime";
    }
    const signature = signatures.get(name);
    if (signature !== undefined) {
      for (const [at, kind] of kinds.entries()) this.#convert(kind, signature[Math.min(at + 1, signature.length - 1)] as Parameter);
      return signature[0];
    }
    const constant = args.length === 0 ? withoutArguments.find(([names]) => names.test(name)) : undefined;
    if (constant !== undefined) return constant[1];
    if (!sameInMysqlSeries.has(name) || (name === "json_object" && kinds.includes("time"))) this.dependsOnVersion = true;
    if (otherDateCalls.test(name) && kinds.includes("text")) this.parsesDates = true;
    this.#unknown();
    return /^json_|^regexp_|^(?:[lr]pad|mid|insert)$/.test(name) ? "text" : "other";
  }

  #arithmetic(name: string, args: readonly Ast.Expression[]): Kind {
    const kinds = args.map((arg) => this.#kind(arg));
    const result = kinds.includes("float") ? "float" : kinds.every((kind) => kind === "integer") ? "integer" : "computed";
    for (const kind of kinds) this.#convert(kind, result);
    // The families disagree on the sign of a remainder that is zero.
    return result !== "integer" && (name === "%" || name === "mod") ? this.#unknown() : result;
  }

  /** MySQL 8.0 reads the result as the type that it is compared with. That is harmless only for whole seconds beside a constant. */
  #nullIf(args: readonly Ast.Expression[]): Kind {
    const kinds = this.#kinds(args);
    const kind = this.#compare(args, kinds);
    const [first, second] = kinds;
    const isUsual = args[0]?.kind !== "literal" && (second === undefined || (first !== "fraction" && second === "formatted"));
    if (!isUsual && [...moments, "time" as const].some((each) => kinds.has(each))) this.#differsEverywhere();
    return kind;
  }

  #compare(args: readonly Ast.Expression[], kinds = this.#kinds(args)): Kind {
    this.#checkCollation(args, kinds);
    // Not every server takes '20' for 2020.
    if (kinds.has("year") && texts.some((kind) => kinds.has(kind))) this.#differsEverywhere();
    return this.#common(kinds);
  }

  #checkCollation(args: readonly Ast.Expression[], kinds: ReadonlySet<Kind>): void {
    if (![...kinds].every((kind) => texts.includes(kind))) return;
    const origins = args.flatMap((arg) => this.#collationOrigins(arg));
    const isGiven = origins.includes("collate") || (origins.includes("column") && !origins.includes("cast"));
    // Literals alone have a warning of their own.
    if (isGiven || args.every(({ kind }) => kind === "literal")) return;
    this.comparesByDefault = true;
    this.arePortable = false;
  }

  /** A cast gives text its charset's default collation, and weighs as much as a column. */
  #collationOrigins(node: Ast.Expression): ("collate" | "column" | "cast")[] {
    if (node.kind === "collate") return ["collate"];
    if (node.kind === "column") return /^(?:text|member|bytes)$/.test(this.#kind(node)) ? ["column"] : [];
    if (node.kind === "cast") return kindOfType(node.type) === "text" ? ["cast"] : kindOfType(node.type) === "bytes" ? ["collate"] : [];
    const parts = node.kind === "case" ? resultsOf(node) : node.kind === "call" && keepsCollation.test(node.name) ? node.args : [];
    return parts.flatMap((part) => this.#collationOrigins(part));
  }

  #kinds(args: readonly Ast.Expression[]): Set<Kind> {
    return new Set(args.map((arg) => this.#kind(arg)).filter((kind) => kind !== "null"));
  }

  /** The kind in which values are compared, or chosen from. */
  #common(kinds: ReadonlySet<Kind>): Kind {
    const [first = "null"] = kinds;
    if (kinds.size <= 1) return first;
    const isAll = (group: readonly Kind[]) => [...kinds].every((kind) => group.includes(kind));
    let result: Kind = "text";
    if (isAll(numbers)) result = kinds.has("float") ? "float" : "computed";
    else if (isAll([...moments, "formatted"])) result = moments.findLast((kind) => kinds.has(kind)) ?? "date";
    else if (isAll(["bytes", "text", "formatted"]) && kinds.has("bytes")) result = "bytes";
    for (const kind of kinds) this.#convert(kind, result);
    return result;
  }

  #convert(from: Kind, to: Parameter): void {
    if (from === to || from === "null") return;
    if (to === "string") return from === "bytes" ? undefined : this.#convert(from, "text");
    if (to === "moment") return moments.includes(from) ? undefined : this.#convert(from, "datetime");
    if (portableInto[from].includes(to)) return;
    this.arePortable = false;
    if (moments.includes(to) && !moments.includes(from) && !/^(?:time|year|other)$/.test(from)) this.parsesDates = true;
    const convertsYear = (from === "year" && moments.includes(to)) || (to === "year" && moments.includes(from));
    const mixesNumber = (from === "date" && numbers.includes(to)) || (to === "time" && (from === "year" || numbers.includes(from)));
    if ((from === "computed" && to === "text") || convertsYear || mixesNumber) this.dependsOnVersion = true;
  }

  /** Between families, and between series of MySQL. */
  #differsEverywhere(): void {
    this.arePortable = false;
    this.dependsOnVersion = true;
  }

  #unknown(): Kind {
    this.arePortable = false;
    return "other";
  }
}

const literalKinds: Readonly<Record<Ast.Literal["type"], Kind>> = {
  null: "null",
  boolean: "integer",
  integer: "integer",
  decimal: "decimal",
  double: "float",
  string: "formatted",
  hex: "bytes",
  bit: "other",
  date: "date",
  time: "time",
  timestamp: "datetime",
};

export function resultsOf({ branches, otherwise }: Extract<Ast.Expression, { kind: "case" }>): Ast.Expression[] {
  return [...branches.map(({ result }) => result), ...(otherwise === undefined ? [] : [otherwise])];
}

/** Uses of a common function on which the families disagree. */
function isUnportableCall(name: string, args: readonly Ast.Expression[]): boolean {
  const [first, second, third] = args;
  // They number the weeks and days of a zero date differently.
  if (name === "date_format") return second?.kind === "literal" && /%[UuVvXxj]/.test(second.value);
  // MariaDB ignores a replacement that is NULL if there is nothing to replace.
  if (name === "replace") return third?.kind !== "literal" || third.type === "null";
  // Where it needs a valid date, MariaDB passes over a zero date as if it were NULL.
  if (needsValidDate.test(name) && [first, second].some(isFirstOfSeveral)) return true;
  return extractsDayAndTime(name, args);
}

/** Every server has its own answer for a day before 0001-01-01, which many programs store for "no date", and for a week's mode of NULL. */
function hasDisputedEdge(name: string, [, second]: readonly Ast.Expression[]): boolean {
  const isConstant = second?.kind === "literal" && /^\d+$/.test(second.value);
  if (name === "week" || name === "yearweek") return second !== undefined && !isConstant;
  return name === "date_sub" || (name === "date_add" && !isConstant);
}

function isFirstOfSeveral(node: Ast.Expression | undefined): boolean {
  return node?.kind === "call" && (/^(?:coalesce|ifnull)$/.test(node.name) || node.args.some(isFirstOfSeveral));
}

/** MySQL 8.0 leaves the day out of such a number. */
function extractsDayAndTime(name: string, [unit]: readonly Ast.Expression[]): boolean {
  return name === "extract" && unit?.kind === "literal" && unit.value.startsWith("day_");
}

/** Versions agree on the difference of two like values, and on adding a TIME to another. */
function mixesTimes(name: string, kinds: readonly Kind[]): boolean {
  const [first, second = "time"] = kinds;
  if (name === "from_days") return true;
  const hasNumber = kinds.some((kind) => kind === "year" || numbers.includes(kind));
  if (/^(?:time|time_to_sec|microsecond|weekofyear|last_day|to_seconds|timestampdiff)$/.test(name)) return hasNumber;
  if (name === "yearweek") return first === "year" || numbers.includes(first as Kind);
  if (name === "greatest" || name === "least") return hasNumber && kinds.some((kind) => kind === "time" || moments.includes(kind));
  if (/^(?:timediff|addtime|subtime|timestamp|time_format|extract)$/.test(name) && kinds.includes("text")) return true;
  if (name === "timediff") return first !== second || first === "date";
  if (!/^(?:addtime|subtime|timestamp)$/.test(name)) return false;
  return (second !== "time" && second !== "formatted") || (name !== "timestamp" && first !== "time");
}

function isChangedTextCall(name: string, [, , padding]: readonly Ast.Expression[]): boolean {
  const padsWithSomething = name.endsWith("pad") && padding?.kind === "literal" && padding.value !== "";
  return changedTextCall.test(`${name}(`) && !padsWithSomething;
}

/** Only MySQL applies bit operators to bytes. */
function operandOf(operator: Ast.Operator, kind: Kind): Parameter {
  if (operator === "isNull") return kind;
  return operator === "like" || operator === "regexp" ? "text" : "integer";
}

function kindOfType(type: ColumnType | undefined): Kind {
  if (type === undefined) return "other";
  if (type.name === "date" || type.name === "time" || type.name === "year") return type.name;
  if (type.name === "binary") return "bytes";
  const { family } = typeFacts[type.name];
  if (family === "temporal") return type.decimals ? "fraction" : "datetime";
  if (family === "members") return "member";
  return family === "integer" || family === "decimal" || family === "float" || family === "text" || family === "bytes" ? family : "other";
}
