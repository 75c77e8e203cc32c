/** Changes to a user's ini file that keep its comments and layout. */
import { isUtf8 } from "node:buffer";
import { withoutUtf16 } from "@skein/base";
import { type Ini, type IniEntry, type IniSection, parseIni, sameName } from "../config/ini.ts";

export interface FileContent {
  readonly path: string;
  readonly bytes: Uint8Array;
}

export type Settings = Readonly<Record<string, string | number | undefined>>;

const lineEnds = /(?<=\n|\r(?!\n))/;

/** Lines are cut and added as bytes, so a file in UTF-16 is changed as one in UTF-8. */
const bytesOf = ({ bytes }: FileContent) => withoutUtf16(bytes);

/** A file of a running node that is not Unicode is GBK, or has other bytes only in comments. */
function textOf(file: FileContent): string {
  const bytes = bytesOf(file);
  return new TextDecoder(isUtf8(bytes) ? "utf-8" : "gb18030").decode(bytes);
}

export const iniOf = (file: FileContent): Ini => parseIni(textOf(file), file.path);

/** A copy in UTF-8. `change` returns an entry's new value, or undefined to keep it. */
export function withValues(file: FileContent, change: (entry: IniEntry) => string | undefined): FileContent {
  const { top, sections } = iniOf(file);
  const lines = textOf(file).split(lineEnds);
  for (const entry of [top, ...sections].flatMap(({ entries }) => entries)) {
    const line = lines[entry.line - 1] ?? "";
    const start = line.indexOf(entry.value, line.indexOf("=") + 1);
    lines[entry.line - 1] = line.slice(0, start) + (change(entry) ?? entry.value) + line.slice(start + entry.value.length);
  }
  return { path: file.path, bytes: Buffer.from(lines.join("")) };
}

export function withoutSections(file: FileContent, isUnwanted: (section: IniSection) => boolean): FileContent {
  const unwanted = iniOf(file).sections.filter(isUnwanted);
  const numbers = new Set(unwanted.flatMap(({ line, entries }) => [line, ...entries.map((entry) => entry.line)]));
  const lines = Buffer.from(bytesOf(file)).toString("latin1").split(lineEnds);
  return { path: file.path, bytes: Buffer.from(lines.filter((_, index) => !numbers.has(index + 1)).join(""), "latin1") };
}

/** The section is named `stem` and the first free number from `number` on. */
export function withSection(file: FileContent, stem: string, number: number, settings: Settings): FileContent {
  if (iniOf(file).sections.some(({ name }) => sameName(name, `${stem}${number}`))) return withSection(file, stem, number + 1, settings);
  const entries = Object.entries(settings).flatMap(([key, value]) => (value === undefined ? [] : [`${key} = ${value}`]));
  return withLines(file, [`[${stem}${number}]`, ...entries]);
}

export function withLines(file: FileContent, lines: readonly string[]): FileContent {
  const before = textOf(file);
  const end = before.includes("\r\n") ? "\r\n" : "\n";
  const added = (/(^|[\r\n])$/.test(before) ? "" : end) + lines.map((line) => line + end).join("");
  // A file must not mix two encodings.
  const kept = /^\p{ASCII}*$/u.test(added) ? bytesOf(file) : Buffer.from(before);
  return { path: file.path, bytes: Buffer.concat([kept, Buffer.from(added)]) };
}
