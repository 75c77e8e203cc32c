/** A server that needs a date and is given a TIME takes the session's current one. It allows that even in a stored generated column. */
import { type Ast, type ColumnDefinition, type ColumnType, findColumn, typeFacts } from "@skein/mysql";
import { ExpressionError, parseFilter } from "../../expression/core/parse.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import { type Computed, resultsOf } from "./conversions.ts";

/** `today` has taken the current date somewhere on its way. */
type Kind = "time" | "dated" | "today" | "other";

const givesTime = /^(?:time|timediff|sec_to_time|maketime)$/;
const givesDate = /^(?:date|timestamp|from_unixtime|from_days|makedate|last_day|convert_tz)$/;
const needsDate =
  /^(?:date|timestamp|year|yearweek|quarter|month|monthname|week\w*|day\w*|last_day|to_days|to_seconds|unix_timestamp|convert_tz)$/;
const chooses = /^(?:ifnull|nullif|coalesce|greatest|least)$/;
const comparison = /^(?:[<=>]=?|<=>|<>|in|between)$/;

export function readsCurrentDate({ type, generated }: Computed, columns: readonly ColumnDefinition[]): boolean {
  if (generated === undefined) return false;
  try {
    return converted(kindOf(parseFilter(bytesOf(generated.expression)), columns), type) === "today";
  } catch (error) {
    if (!(error instanceof ExpressionError)) throw error;
    return columns.some(({ name, type: own }) => own.name === "time" && generated.expression.includes(name));
  }
}

function kindOf(node: Ast.Expression, columns: readonly ColumnDefinition[]): Kind {
  const of = (part: Ast.Expression) => kindOf(part, columns);
  if (node.kind === "literal") return node.type === "time" ? "time" : /^\d{4}-\d/.test(node.value) ? "dated" : "other";
  if (node.kind === "column") return kindOfType(findColumn(columns, node.name)?.type);
  if (node.kind === "collate") return of(node.operand);
  if (node.kind === "cast") return converted(of(node.operand), node.type);
  if (node.kind === "call") return kindOfCall(node.name, node.args, node.args.map(of));
  if (node.kind === "operation") {
    const kinds = node.args.map(of);
    return following(comparison.test(node.operator) ? [common(kinds)] : kinds, "other");
  }
  if (node.kind !== "case") return "other";
  const tests = common([...(node.operand === undefined ? [] : [node.operand]), ...node.branches.map(({ when }) => when)].map(of));
  return following([tests], common(resultsOf(node).map(of)));
}

function kindOfCall(name: string, args: readonly Ast.Expression[], kinds: readonly Kind[]): Kind {
  const [first = "other", second] = kinds;
  if (kinds.includes("today") || (first === "time" && needsDate.test(name))) return "today";
  if (name === "if") return common(kinds.slice(1));
  if (chooses.test(name)) return common(kinds);
  if (name === "addtime" || name === "subtime") return first;
  if (name === "date_add" || name === "date_sub") return first === "time" && !isTimeUnit(args[2]) ? "today" : first;
  if (name === "extract") return second === "time" && !isTimeUnit(args[0]) ? "today" : "other";
  if (name === "date_format") return first === "time" && !isTimeFormat(args[1]) ? "today" : "other";
  if (name === "str_to_date") return isTimeFormat(args[1]) ? "time" : "dated";
  if (name === "datediff" || name === "timestampdiff") {
    // Two times get the same date.
    const ends = kinds.slice(-2);
    return ends.includes("time") && ends.some((kind) => kind !== "time") ? "today" : "other";
  }
  if (name === "timediff") return following([common(kinds)], "time");
  return givesTime.test(name) ? "time" : givesDate.test(name) ? "dated" : "other";
}

const isTimeUnit = (unit?: Ast.Expression) => unit?.kind === "literal" && /^(?:hour|minute|second|microsecond)/.test(unit.value);
const isTimeFormat = (format?: Ast.Expression) => format?.kind === "literal" && !/%[abcDdejMmUuVvWwXxYy]/.test(format.value);

const following = (inputs: readonly Kind[], kind: Kind): Kind => (inputs.includes("today") ? "today" : kind);

/** The kind in which values are compared, or chosen from. */
function common(kinds: readonly Kind[]): Kind {
  if (kinds.includes("time")) return following(kinds, kinds.includes("dated") ? "today" : "time");
  return following(kinds, kinds.includes("dated") ? "dated" : "other");
}

function converted(from: Kind, type: ColumnType | undefined): Kind {
  const to = kindOfType(type);
  return from === "time" && to === "dated" ? "today" : following([from], to);
}

function kindOfType(type: ColumnType | undefined): Kind {
  if (type === undefined) return "other";
  return type.name === "time" ? "time" : type.name === "year" || typeFacts[type.name].family === "temporal" ? "dated" : "other";
}
