import { expect, test } from "vitest";
import { oneLine } from "./one-line.ts";

test("a statement on one line keeps the blanks of names and texts", () => {
  const sql = "CREATE TABLE `a  b` (\n  `e` enum('x  y','it''s  \\'so')\tCOMMENT \"two\n\nlines\"\n)";
  expect(oneLine(sql)).toBe("CREATE TABLE `a  b` ( `e` enum('x  y','it''s  \\'so') COMMENT \"two\n\nlines\" )");
});
