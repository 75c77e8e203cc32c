/** Awkward values of every kind of type. */
import type { ColumnType } from "@skein/mysql";
import { type ConstantExpression, constant } from "../functions/expression.ts";
import { bitsLiteral, numberLiteral, stringLiteral } from "../functions/literals.ts";
import { assigner } from "../values/assign.ts";
import { sqlTypeOf } from "../values/column-type.ts";
import { nullType, type SqlType, stringType } from "../values/sql-type.ts";
import { encodeUtf8, type Value } from "../values/value.ts";
import { testContext } from "./evaluation.ts";

const numbers =
  "0 1 -1 2 1.5 -0.05 24 255 256 -256 2024 9007199254740992 9007199254740993 -9223372036854775808 18446744073709551615 0.1e0 1e19 -1e308".split(
    " ",
  );
const dates = [
  "0000-00-00",
  "2024-00-00",
  "0000-01-01",
  "2024-02-29",
  "2024-02-29 00:00:00.004",
  "2024-10-27 02:30:00",
  "9999-12-31 23:59:59.999",
];
const times = ["00:00:00", "-00:00:00.5", "00:00:01", "838:59:59"];
const texts = ["", " ", "a", "A", "a ", "a\t", "a\0", "a b", "a  b", "b", "a,b", "ä", "ß", "ss", "😀", "%_", "$[0]", "day", "+01:00"];
const documents = ["null", "true", "1", "1.0", "-2", '"a"', "[]", "[1]", "[1, [2]]", '{"a": 1}'];

const declared: readonly [ColumnType, readonly string[]][] = [
  [{ name: "tinyint" }, numbers],
  [{ name: "bigint" }, numbers],
  [{ name: "bigint", unsigned: true }, numbers],
  [{ name: "year" }, numbers],
  [{ name: "bit", length: 12 }, numbers],
  [{ name: "decimal", length: 5, decimals: 1 }, numbers],
  [{ name: "decimal", length: 65, decimals: 30 }, numbers],
  [{ name: "float" }, numbers],
  [{ name: "double" }, numbers],
  [{ name: "date" }, dates],
  [{ name: "datetime", decimals: 3 }, dates],
  [{ name: "timestamp" }, dates],
  [{ name: "time", decimals: 1 }, times],
  [{ name: "text" }, texts],
  [{ name: "text", collation: "utf8mb4_bin" }, texts],
  [{ name: "text", charset: "latin1" }, texts],
  [{ name: "blob" }, texts],
  [{ name: "enum", members: ["b", "a"] }, texts],
  [{ name: "set", members: ["b", "a"] }, texts],
  [{ name: "json" }, documents],
];

export const sampleColumns: readonly { readonly type: SqlType; readonly values: readonly Value[] }[] = declared.map(
  ([columnType, inputs]) => {
    const type = sqlTypeOf(columnType);
    const assign = assigner(stringType(), type, "sample");
    return { type, values: [null, ...new Set(inputs.map((input) => assign(encodeUtf8(input), testContext({ noZeroInDate: false }), 1)))] };
  },
);

export const sampleConstants: readonly ConstantExpression[] = [
  constant(null, nullType),
  bitsLiteral("\xff"),
  ...numbers.map(numberLiteral),
  ...[...numbers, ...dates, ...times, ...texts, ...documents].map((text) => stringLiteral(encodeUtf8(text))),
  ...sampleColumns.flatMap(({ type, values }) => values.map((value) => constant(value, type))),
];
