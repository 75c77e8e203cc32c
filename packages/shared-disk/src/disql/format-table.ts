import type { Language } from "../text.ts";

const wideCharacters = /[\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}\p{Script=Hangul}\u3000-\u303f\uff01-\uff60]/gu;
const widthOf = (cell: string) => cell.replace(wideCharacters, "  ").length;
const lineIdWidth = 10;

/** A header, a rule, and the rows behind their numbers. */
export function formatTable(names: readonly string[], rows: readonly (readonly (string | null)[])[], language: Language): string[] {
  const header = [language === "zh" ? "行号" : "LINEID", ...names];
  const body = rows.map((row, index) => [String(index + 1), ...row.map((value) => value ?? "NULL")]);
  const widths = header.map((name, column) =>
    body.reduce((widest, row) => Math.max(widest, widthOf(row[column] ?? "")), column === 0 ? lineIdWidth : widthOf(name)),
  );
  const padded = (cell: string, column: number) => cell + " ".repeat((widths[column] ?? 0) - widthOf(cell));
  return [header, widths.map((width) => "-".repeat(width)), ...body].map((cells) => cells.map(padded).join(" ").trimEnd());
}
