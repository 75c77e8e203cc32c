import { seededRandom } from "@skein/base";
import type { Ast } from "@skein/mysql";
import { expect, test } from "vitest";
import { FileSplitter } from "./file-splitter.ts";

const csv: Ast.FileFormat = { fieldsTerminatedBy: ",", enclosedBy: '"', escapedBy: "\\", linesStartingBy: "", linesTerminatedBy: "\r\n" };

function split(chunks: readonly string[], format: Ast.FileFormat, linesToSkip = 0) {
  const splitter = new FileSplitter(format, linesToSkip);
  return [...chunks.flatMap((chunk) => splitter.push(chunk)), ...splitter.finish()];
}

test("reads quotes, escapes and NULL", () => {
  expect(split(['head\r\n"a,""b\r\n",\\N,NULL,"NULL"\r\nN,\\,\\0,'], csv, 1)).toEqual([
    ['a,"b\r\n', null, null, "NULL"],
    ["N", ",\0", ""],
  ]);
});

test.each([csv, { ...csv, escapedBy: '"' }, { ...csv, fieldsTerminatedBy: ",,", linesStartingBy: "aN" }])(
  "chunk boundaries change nothing: %j",
  (format) => {
    const random = seededRandom(1);
    for (let round = 0; round < 50; round++) {
      const text = Array.from({ length: 30 }, () => random.pick(["aN", "N", ",", ",,", '"', "\\", "\r", "\r\n"])).join("");
      const whole = split([text], format, round % 2);
      for (let cut = 1; cut < text.length; cut++)
        expect(split([text.slice(0, cut), text.slice(cut)], format, round % 2), text).toEqual(whole);
    }
  },
);

test("an unclosed quote does not buffer the whole file", () => {
  expect(() => new FileSplitter(csv, 0).push(`"${"x".repeat(17 * 2 ** 20)}`)).toThrow("look for an unclosed quote");
});
