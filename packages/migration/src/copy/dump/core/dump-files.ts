/**
 * The files of a dump folder, as the documents lay them out:
 *
 *   metadata                           where the source's log stood
 *   {db}-schema-create.sql             CREATE DATABASE
 *   {db}.{table}-schema.sql            CREATE TABLE
 *   {db}.{table}.{9 digits}{4}.sql     INSERT statements: number of the chunk, and of the file in it
 */
import { storedFormats } from "@skein/base";
import { type GtidSet, type Position, parseGtidSet } from "@skein/mysql";
import type { Landmark } from "../../../target/checkpoint-store.ts";

export type DumpFile =
  | { readonly kind: "metadata" }
  | { readonly kind: "schema"; readonly schema: string }
  | { readonly kind: "table"; readonly schema: string; readonly table: string }
  | { readonly kind: "data"; readonly schema: string; readonly table: string; readonly number: string };

// Reserved in file systems, or by this layout.
const reserved = new Set('%/\\.:*?"<>|');

function escapeFileName(name: string): string {
  return Array.from(name, (character) => {
    const code = character.charCodeAt(0);
    return reserved.has(character) || code < 32 ? `%${code.toString(16).toUpperCase().padStart(2, "0")}` : character;
  }).join("");
}

export function unescapeFileName(text: string): string {
  return text.replaceAll(/%([0-9A-Fa-f]{2})/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
}

export function dumpFileName(file: DumpFile): string {
  switch (file.kind) {
    case "metadata":
      return "metadata";
    case "schema":
      return `${escapeFileName(file.schema)}-schema-create.sql`;
    case "table":
      return `${escapeFileName(file.schema)}.${escapeFileName(file.table)}-schema.sql`;
    case "data":
      return `${escapeFileName(file.schema)}.${escapeFileName(file.table)}.${file.number}.sql`;
  }
}

/** Null for files that are not part of a dump (views, triggers, unrelated files). */
export function parseDumpFileName(name: string): DumpFile | null {
  if (name === "metadata") return { kind: "metadata" };
  if (!name.endsWith(".sql")) return null;
  const stem = name.slice(0, -4);
  if (stem.endsWith("-schema-create")) return { kind: "schema", schema: unescapeFileName(stem.slice(0, -14)) };
  const table = /^([^.]+)\.([^.]+)-schema$/.exec(stem);
  if (table !== null) return { kind: "table", schema: unescapeFileName(table[1] as string), table: unescapeFileName(table[2] as string) };
  const data = /^([^.]+)\.([^.]+?)(?:\.(\d+(?:\.\d+)*))?$/.exec(stem);
  if (data === null || /-schema-(?:view|post|triggers)$/.test(stem)) return null;
  return { kind: "data", schema: unescapeFileName(data[1] as string), table: unescapeFileName(data[2] as string), number: data[3] ?? "" };
}

/** Whether a table's data files skip a number. That proves no loss, since tools write no file for a range without rows. */
export function skipsNumber(numbers: readonly string[]): boolean {
  // Dumpling may append four digits to the nine of a range, and mydumper a second number.
  const ranges = new Set(numbers.map((number) => Number(number.slice(0, 9).split(".", 1)[0])));
  return ranges.values().some((range) => range >= ranges.size);
}

const dumpNames = [/^metadata$/, /\.[^.]+\.sql$/, /(?:-schema(?:-\w+)?|\.[^.]+\.\d+)\.(?:sql|csv|parquet)(?:\.\w+)?$/];

/** Whether it may be a part of a dump, whichever tool wrote or compressed it. */
export const isNamedLikeDump = (name: string): boolean => dumpNames.some((pattern) => pattern.test(name));

/** Other tools write a placeholder table for each view. */
export function withoutViews(names: readonly string[]): string[] {
  const placeholders = new Set(names.flatMap((name) => (name.endsWith("-schema-view.sql") ? name.replace(/-view\.sql$/, ".sql") : [])));
  return names.filter((name) => !placeholders.has(name));
}

/** The line of `metadata` that marks the dump's format. Other tools write none. */
export const formatLine = `Skein format: ${storedFormats.dump}`;

export const formatMarkOf = (metadata: string): string | undefined => /^Skein format:(.*)$/m.exec(metadata)?.[1];

const dataLine = /^Data files: \d+ with \d+ bytes$/m;

/** The line of `metadata` that tells whether a folder has arrived whole. */
export function dataSummary(sizes: ReadonlyMap<string, number>): string {
  const data = [...sizes].filter(([name]) => parseDumpFileName(name)?.kind === "data");
  return `Data files: ${data.length} with ${data.reduce((sum, [, bytes]) => sum + bytes, 0)} bytes`;
}

const definitionLine = /^Definition files: (\d+)$/m;

const countDefinitions = (sizes: ReadonlyMap<string, number>): number =>
  [...sizes.keys()].filter((name) => /^(?:schema|table)$/.test(parseDumpFileName(name)?.kind ?? "")).length;

/** Nothing else in a folder tells of an empty table or database. */
export const definitionSummary = (sizes: ReadonlyMap<string, number>): string => `Definition files: ${countDefinitions(sizes)}`;

/** How many of those that `metadata` counts the folder lacks. */
export function missingDefinitions(metadata: string, sizes: ReadonlyMap<string, number>): number {
  return Math.max(0, Number(definitionLine.exec(metadata)?.[1] ?? 0) - countDefinitions(sizes));
}

/** Null if the files are those that `metadata` counts, or if it counts none. */
export function missingData(metadata: string, sizes: ReadonlyMap<string, number>): string | null {
  const [written, found] = [dataLine.exec(metadata)?.[0], dataSummary(sizes)];
  if (written === undefined || written === found) return null;
  return `has "${found}", but its metadata says "${written}"; transfer the dump again, or correct that line if you have changed the files`;
}

export interface FileDoubt {
  readonly file: string;
  readonly reason: string;
}

/** For a load that resumes. `begun` are the files that it has read, with their sizes then; those that are finished may be gone. */
export function changesSinceBegun(
  metadata: string,
  sizes: ReadonlyMap<string, number>,
  begun: readonly { readonly name: string; readonly offset: number; readonly sizeBytes: number }[],
): FileDoubt[] {
  const edited = begun
    .filter(({ name, offset, sizeBytes }) => offset > 0 && (sizes.get(name) ?? sizeBytes) !== sizeBytes)
    .map(({ name, offset }) => ({
      file: name,
      reason: `was edited after its first ${offset} bytes were loaded; a change in those may skip or repeat rows`,
    }));
  const written = Number(/\d+/.exec(dataLine.exec(metadata)?.[0] ?? "") ?? 0);
  const found = [...new Set([...sizes.keys(), ...begun.map(({ name }) => name)])].filter(
    (name) => parseDumpFileName(name)?.kind === "data",
  );
  const lost = written - found.length;
  return lost > 0
    ? [{ file: "metadata", reason: `counts ${written} data files, of which ${lost} went missing during the load` }, ...edited]
    : edited;
}

export const isOwnDump = (metadata: string): boolean => dataLine.test(metadata) || /^Binlog of .* created at /m.test(metadata);

/** Its position is then in the replica's own binlog, and may happen to exist in the primary's too. */
export const isOfReplica = (metadata: string): boolean => /^SHOW (?:SLAVE|REPLICA) STATUS:/m.test(metadata);

export interface DumpMetadata {
  readonly position: Position;
  /** Set if the dump is not a consistent snapshot: rows may be as new as this. */
  readonly after: Position | null;
  /** Set if it is one, but has tables whose engine knows none: their rows may be as new as this. */
  readonly afterOtherEngines?: Position | undefined;
  /** Of the binlog file at `position`. Other tools do not record it. */
  readonly landmark?: Landmark | undefined;
}

function statusBlock(title: string, { file, offset, gtidSet }: Position): string {
  return `${title}\n\tLog: ${file}\n\tPos: ${offset}\n\tGTID:${gtidSet?.toString() ?? ""}\n`;
}

const otherEnginesTitle = "SHOW MASTER STATUS: /* AFTER TABLES WITHOUT TRANSACTIONS */";

/** It repeats the position, so that it does not apply to one that was edited. */
const originHead = ({ file, offset }: Position): string => `Binlog of ${file}:${offset} created at `;

/** Times as `2024-01-31 23:59:59`. */
export function formatMetadata(started: string, finished: string, { position, after, afterOtherEngines, landmark }: DumpMetadata): string {
  if (position.file === "") return `Started dump at: ${started}\nFinished dump at: ${finished}\n`; // the source has no binlog
  const second = after === null ? "" : `\n${statusBlock("SHOW MASTER STATUS: /* AFTER CONNECTION POOL ESTABLISHED */", after)}`;
  const third = afterOtherEngines === undefined ? "" : `\n${statusBlock(otherEnginesTitle, afterOtherEngines)}`;
  // Last, where other readers have stopped.
  const origin = landmark === undefined ? "" : `${originHead(position)}${landmark.createdSeconds} on server ${landmark.owner}\n`;
  return `Started dump at: ${started}\n${statusBlock("SHOW MASTER STATUS:", position)}${second}${third}\nFinished dump at: ${finished}\n${origin}`;
}

/** Null if it contains no location. Throws a RangeError if it is not a metadata file. */
export function parseMetadata(text: string, flavor: "mysql" | "mariadb"): DumpMetadata | null {
  const blocks: Position[] = [];
  const titles: string[] = [];
  const lines = text.split(/\r?\n/);
  for (let index = 0; index < lines.length; index++) {
    const title = lines[index] as string;
    if (!/^SHOW (?:MASTER|BINARY LOG) STATUS:/.test(title)) continue;
    let file = "";
    let offset = Number.NaN;
    let gtid = "";
    let last = "";
    while (index + 1 < lines.length && !/^(?:SHOW |Finished dump at|\S.*dump at)/.test(lines[index + 1] as string)) {
      const line = (lines[++index] as string).trim();
      const field = /^(Log|Pos|GTID):\s*(.*)$/.exec(line);
      if (field !== null) {
        last = field[1] as string;
        if (last === "Log") file = field[2] as string;
        else if (last === "Pos") offset = Number(field[2]);
        else gtid = field[2] as string;
      } else if (last === "GTID" && line !== "") gtid += line;
    }
    if (file === "" || !Number.isSafeInteger(offset)) continue;
    let gtidSet: GtidSet | null = null;
    if (gtid !== "") gtidSet = parseGtidSet(gtid, flavor);
    blocks.push({ file, offset, gtidSet });
    titles.push(title);
  }
  if (blocks.length === 0 && !text.includes("dump at:")) throw new RangeError("it contains neither a time nor a binlog position");
  const [position, second] = blocks;
  if (position === undefined) return null;
  const after = second !== undefined && (titles[1] as string).includes("AFTER CONNECTION POOL") ? second : null;
  const [, seconds, owner] = /^(\d+) on server (\S+)/.exec(text.split(originHead(position))[1] ?? "") ?? [];
  const positions = { position, after, afterOtherEngines: blocks[titles.indexOf(otherEnginesTitle)] };
  if (owner === undefined) return positions;
  return { ...positions, landmark: { owner, file: position.file, sizeBytes: position.offset, createdSeconds: Number(seconds) } };
}
