import { seededRandom } from "@skein/base";
import { seeds } from "@skein/sim";
import { expect, test } from "vitest";
import { SqlError } from "../sql-error.ts";
import { callOf, outcomeOf, testContext } from "../testing/evaluation.ts";
import { sampleConstants } from "../testing/samples.ts";
import { formatMoment, momentOf, roundMicros, timeMicrosMax } from "../values/calendar.ts";
import { toInteger } from "../values/exact.ts";
import { readJson, writeJson } from "../values/json.ts";
import { bigintType, hasDate, isExact, isString, type SqlType } from "../values/sql-type.ts";
import type { PresentValue } from "../values/value.ts";
import { call, canPushDown, functionNames, isDeterministic, isVolatile } from "./call.ts";
import { compile } from "./compile.ts";
import { column, parameter } from "./expression.ts";
import { printExpression } from "./print-expression.ts";

function isWellFormed(value: PresentValue, type: SqlType): boolean {
  if (typeof value === "string") {
    if (hasDate(type)) return /^\d{4}-[\d :.-]+$/.test(value) && formatMoment(momentOf(value), type) === value;
    return type.kind === "json" ? writeJson(readJson(value)) === value : isString(type) && !/[\u0100-\uffff]|NaN|undefined/.test(value);
  }
  if (isExact(type)) return Object.is(toInteger(BigInt(value)), value) && !(type.unsigned && value < 0);
  if (type.kind === "time") return Math.abs(Number(value)) <= timeMicrosMax && roundMicros(Number(value), type.scale) === value;
  return type.kind === "double" && Number.isFinite(value);
}

test.each(seeds({ fixed: 1, fresh: 0.4 }))("any arguments give a value of the inferred type or a SQL error, seed %i", (seed) => {
  const random = seededRandom(seed);
  const faults = new Map<string, string>();
  for (const name of functionNames)
    for (let round = 0; round < 150; round++) {
      const args = Array.from({ length: random.pick([1, 1, 2, 2, 2, 3, 3, 4]) }, () => random.pick(sampleConstants));
      try {
        const expression = call(name, args);
        const value = compile(expression)([], testContext({ noZeroDate: random.chance(0.5) }));
        if (value !== null && !isWellFormed(value, expression.type)) throw new Error(`the result is ${value}`);
      } catch (error) {
        if (!(error instanceof SqlError))
          faults.set(name, `${args.map((arg) => `${arg.type.name} ${printExpression(arg)}`).join(", ")}: ${String(error)}`);
      }
    }
  expect(faults).toEqual(new Map());
});

test("lost data is a warning, and an error in strict mode", () => {
  const lossy = [callOf("+", "7up", 1), callOf("/", 1, 0), callOf("date", "2023-02-30")];
  expect(lossy.map((each) => outcomeOf(each))).toEqual(["8, warning 1292", "NULL, warning 1365", "NULL, warning 1292"]);
  expect(lossy.map((each) => outcomeOf(each, { strict: true }))).toEqual(["error 1292", "error 1365", "error 1292"]);
});

test("statements that share a compiled expression each see their own parameters", () => {
  const list = [0, 1, 2, 3, 4].map((offset) => callOf("+", parameter(0, bigintType), offset));
  const isListed = compile(callOf("in", column(0, bigintType), ...list));
  const [first, second] = [testContext({ parameters: [10] }), testContext({ parameters: [20] })];
  expect([isListed([12], first), isListed([12], second), isListed([22], first), isListed([22], second)]).toEqual([1, 0, 0, 1]);
});

test("calls are classified by what they depend on", () => {
  const classes = (name: string, ...args: number[]) =>
    [isDeterministic, canPushDown, isVolatile].map((is) => is(callOf("isnull", callOf(name, ...args))));
  expect(classes("abs", 1)).toEqual([true, true, false]);
  expect(classes("now")).toEqual([false, true, false]);
  expect(classes("last_insert_id")).toEqual([false, false, false]);
  expect(classes("last_insert_id", 1)).toEqual([false, false, true]);
  expect(classes("sysdate")).toEqual([false, false, true]);
  expect(classes("rand")).toEqual([false, false, true]);
});

test("named time zones follow daylight saving time", () => {
  const inUtc = (local: string) => outcomeOf(callOf("convert_tz", local, "Europe/Berlin", "UTC"));
  expect(inUtc("2024-01-15 12:00:00")).toBe("2024-01-15 11:00:00");
  expect(inUtc("2024-03-31 02:30:00")).toBe("2024-03-31 01:00:00");
  expect(inUtc("2024-10-27 02:30:00")).toBe("2024-10-27 00:30:00");
  expect(outcomeOf(callOf("convert_tz", "2024-03-10 02:30:00", "PST", "UTC"))).toBe("2024-03-10 10:00:00");
  expect(outcomeOf(callOf("now", 3), { timeZone: "Asia/Kolkata", nowMicros: 1_700_000_000_999_999 })).toBe("2023-11-15 03:43:20.999");
  expect(outcomeOf(callOf("now"), { timeZone: "Mars/Olympus" })).toBe("error 1298");
});

test("MD5 and SHA-1 give their published digests", () => {
  expect(outcomeOf(callOf("md5", "abc"))).toBe("900150983cd24fb0d6963f7d28e17f72");
  expect(outcomeOf(callOf("sha1", "abc"))).toBe("a9993e364706816aba3e25717850c26c9cd0d89d");
});

test.each([
  ["[^[:alpha:]]", "Müller 7", "Müller"],
  ["\\W", "née_٣!", "née_٣"],
  ["[\\W_]", "a_ß-漢", "aß漢"],
  ["[\\w-.]", "é-a.b,", ","],
  ["[^\\D3]", "٣3x", "3x"],
  ["\\s", "a\u00a0b", "ab"],
  ["[:punct:]", "¿a+?", "a+"],
  ["[[:^upper:]]", "Ää1", "Ää"],
  ["\\Q\\w\\E", "é\\w", "é"],
  ["\\bb", "ab b…", "ab …"],
  ["\\bb", "äb", "error 1235"],
  ["[a-z&&[^b]]", "ab", "error 1235"],
])("the class %s covers Unicode, or is refused", (pattern, text, rest) => {
  expect(outcomeOf(callOf("regexp_replace", text, pattern, ""))).toBe(rest);
});

const long = "a".repeat(100_000);

test.each([
  ["a huge repetition", callOf("repeat", "ab", 1e12), "NULL, warning 1301"],
  ["huge padding", callOf("lpad", "a", 1e12, "b"), "NULL, warning 1301"],
  ["a huge replacement", callOf("replace", long, "a", long), "NULL, warning 1301"],
  ["a huge pattern replacement", callOf("regexp_replace", long, "a", long), "NULL, warning 1301"],
  ["a huge exponent", callOf("div", "1e999999999", 1), "error 1690"],
  ["deep JSON", callOf("json_depth", "[".repeat(100_000)), "error 3157"],
  ["wide JSON", callOf("json_depth", `[${"1,".repeat(1_000_000)}1]`), "error 3150"],
  ["many wildcards", callOf("like", long, `${"%a".repeat(1000)}%b`), "0"],
  ["a quadratic LIKE", callOf("like", long, `%a${"_".repeat(50_000)}b%`), "error 3699"],
  ["nested repetition", callOf("regexp", long.slice(0, 5000), "^(a+)+[^a]"), "0"],
  ["a backreference", callOf("regexp", "aa", "(a)\\1"), "error 3685"],
])("%s ends in an answer or a coded error", (_name, expression, outcome) => {
  expect(outcomeOf(expression)).toBe(outcome);
});
