/** Changes to a user's ini file that keep its comments and layout. */
import { decodeFile, type Encoding, encodeFile } from "../config/encoding.ts";
import { type Ini, type IniEntry, type IniSection, parseIni, sameName } from "../config/ini.ts";

export interface FileContent {
  readonly path: string;
  readonly bytes: Uint8Array;
  /** The encoding in which its node reads it. */
  readonly encoding: Encoding;
}

export type Settings = Readonly<Record<string, string | number | undefined>>;

const lineEnds = /(?<=\n|\r(?!\n))/;

const textOf = ({ bytes, encoding, path }: FileContent) => decodeFile(bytes, encoding, path);

export const iniOf = (file: FileContent): Ini => parseIni(textOf(file), file.path);

/** `change` returns an entry's new value, or undefined to keep it. */
export function withValues(file: FileContent, change: (entry: IniEntry) => string | undefined): FileContent {
  const { top, sections } = iniOf(file);
  const lines = textOf(file).split(lineEnds);
  for (const entry of [top, ...sections].flatMap(({ entries }) => entries)) {
    const line = lines[entry.line - 1] ?? "";
    const start = line.indexOf(entry.value, line.indexOf("=") + 1);
    lines[entry.line - 1] = line.slice(0, start) + (change(entry) ?? entry.value) + line.slice(start + entry.value.length);
  }
  return { ...file, bytes: encodeFile(lines.join(""), file.encoding) };
}

export function withoutSections(file: FileContent, isUnwanted: (section: IniSection) => boolean): FileContent {
  const unwanted = iniOf(file).sections.filter(isUnwanted);
  const numbers = new Set(unwanted.flatMap(({ line, entries }) => [line, ...entries.map((entry) => entry.line)]));
  const lines = Buffer.from(file.bytes).toString("latin1").split(lineEnds);
  return { ...file, bytes: Buffer.from(lines.filter((_, index) => !numbers.has(index + 1)).join(""), "latin1") };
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
  return { ...file, bytes: Buffer.concat([file.bytes, encodeFile(added, file.encoding)]) };
}
