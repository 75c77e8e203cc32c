import { expect, test } from "vitest";
import { quoteByteString, quoteIdentifier, quoteTable, quoteText, unquoteTable } from "./quote.ts";

test("names cannot get out of their quotes", () => {
  expect(quoteIdentifier("plain")).toBe("`plain`");
  expect(quoteIdentifier("a`; DROP TABLE `b")).toBe("`a``; DROP TABLE ``b`");
  expect(quoteTable("s", "t`")).toBe("`s`.`t```");
  expect(() => quoteIdentifier("a\0b")).toThrow(RangeError);
});

test.each([
  ["s", "t"],
  ["`.`", "``\n"],
  ["s", ""],
])("the names %j and %j come back from their quotes", (schema, name) => {
  expect(unquoteTable(quoteTable(schema, name))).toEqual({ schema, name });
});

test("values cannot get out of their quotes", () => {
  expect(quoteText("it's \\ \0 é")).toBe("'it''s \\\\ \\0 é'");
  expect(quoteByteString("\x81\x5c'")).toBe("'\x81\\\\'''");
  expect(quoteText("")).toBe("''");
});

test("long values are escaped like short ones", () => {
  const everyByte = String.fromCodePoint(...Array.from({ length: 256 }, (_, byte) => byte));
  expect(quoteByteString(everyByte.repeat(50))).toBe(`'${quoteByteString(everyByte).slice(1, -1).repeat(50)}'`);
  expect(quoteByteString("\0".repeat(5000))).toBe(`'${"\\0".repeat(5000)}'`);
});
