import { stripVTControlCharacters } from "node:util";

const wideCharacters = /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Hangul}\p{Emoji_Presentation}\u30fc\uff01-\uff60]/gu;

/** Left-aligned columns below an underlined header, without a final newline. Cells may be coloured. */
export function formatTable(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = [header, header.map((title) => "-".repeat(widthOf(title))), ...rows];
  const widths = header.map((_, column) => lines.reduce((most, line) => Math.max(most, widthOf(line[column] ?? "")), 0));
  const pad = (cell: string, column: number) => cell + " ".repeat(Math.max(0, (widths[column] ?? 0) - widthOf(cell)));
  return lines.map((line) => line.map(pad).join("  ").trimEnd()).join("\n");
}

function widthOf(cell: string): number {
  return stripVTControlCharacters(cell).replaceAll(/\p{M}/gu, "").replaceAll(wideCharacters, "..").length;
}
