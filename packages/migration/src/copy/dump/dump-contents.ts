/**
 * Which table each file of a dump belongs to. A file's name decides, so that users can rename files. But mydumper leaves dots and `%` in
 * names as they are, or writes `mydumper_0` for such a name: then the file's statement decides.
 */
import { dmErrors } from "../../errors.ts";
import { textOf } from "../../target/core/meta-tables.ts";
import { type DumpFile, parseDumpFileName, unescapeFileName, withoutViews } from "./core/dump-files.ts";
import { SqlSplitter, subjectOf, withoutLeadingComments } from "./core/split-sql.ts";
import type { DumpFolder } from "./dump-folder.ts";

export interface DumpContents {
  readonly files: ReadonlyMap<string, DumpFile>;
  /** Files that may hold tables or rows, and are not understood. */
  readonly strays: readonly string[];
}

export const statementBytesMax = 256 * 1024 * 1024;

const isAlias = (part: string) => /^mydumper_\d+$/.test(part);
const isPlain = (part: string) => !/[.%]/.test(part) && !isAlias(part);
/** Of objects that are not migrated. */
const otherObjects = /-(?:schema-(?:view|post|triggers)|(?:placement-policy|resource-group)-create)\.sql$/;

export async function readDumpContents(folder: Pick<DumpFolder, "read">, all: readonly string[]): Promise<DumpContents> {
  const names = withoutViews(all);
  const stems = (suffix: string) => names.filter((name) => name.endsWith(suffix)).map((name) => name.slice(0, -suffix.length));
  const files = new Map<string, DumpFile>();

  const schemas = new Map<string, string>();
  for (const stem of stems("-schema-create.sql")) {
    const name = `${stem}-schema-create.sql`;
    const written = isPlain(stem) ? null : await firstSubject(folder, name);
    const schema = written !== null && (written === stem || isAlias(stem)) ? written : unescapeFileName(stem);
    schemas.set(stem, schema);
    files.set(name, { kind: "schema", schema });
  }

  const tables = new Map<string, { readonly schema: string; readonly table: string }>();
  for (const stem of stems("-schema.sql")) {
    const name = `${stem}-schema.sql`;
    const dot = stem.indexOf(".");
    if (dot < 1) continue;
    const written = isPlain(stem.slice(dot + 1)) ? null : await firstSubject(folder, name);
    const isLiteral = written !== null && stem.endsWith(`.${written}`);
    const cut = isLiteral ? stem.length - written.length - 1 : stem.lastIndexOf(".");
    const [first, second] = [stem.slice(0, cut), stem.slice(cut + 1)];
    if (first.includes(".") && !schemas.has(first)) continue;
    const table = written !== null && (isLiteral || isAlias(second)) ? written : unescapeFileName(second);
    const owner = { schema: schemas.get(first) ?? unescapeFileName(first), table };
    tables.set(stem, owner);
    files.set(name, { kind: "table", ...owner });
  }

  for (const stem of stems(".sql")) {
    const name = `${stem}.sql`;
    if (files.has(name)) continue;
    // `d.a.2024.sql` may be a chunk of `a`, or all of `a.2024`.
    const owners = [];
    for (let base = stem, before = ""; base !== before; [before, base] = [base, base.replace(/\.\d+$/, "")]) {
      const owner = tables.get(base);
      if (owner !== undefined) owners.push({ kind: "data" as const, ...owner, number: stem.slice(base.length + 1) });
    }
    const written = owners.length > 1 ? await firstSubject(folder, name) : null;
    const file = owners.find(({ table }) => table === written) ?? owners[0] ?? parseDumpFileName(name);
    if (file?.kind === "data") files.set(name, file);
  }

  const present = new Set(all);
  const isBackup = (name: string) => present.has(name.replace(/\.\w+$/, "")) && !name.endsWith(".sql");
  // Other text files are the user's notes.
  const isTableText = (name: string) => tables.has(/^(.+?)(?:\.\d+)*\.txt(?:\.\w+)?$/i.exec(name)?.[1] ?? "");
  const mayHoldRows = (name: string) =>
    isTableText(name) || (/\.(?:sql|(?:csv|tsv|dat|parquet)(?:\.\w+)?)$/i.test(name) && !otherObjects.test(name));
  return {
    files: new Map(names.flatMap((name) => (files.has(name) ? [[name, files.get(name) as DumpFile] as const] : []))),
    strays: names.filter((name) => !files.has(name) && mayHoldRows(name) && !isBackup(name)),
  };
}

async function firstSubject(folder: Pick<DumpFolder, "read">, name: string): Promise<string | null> {
  const splitter = new SqlSplitter({ statementBytesMax });
  const among = (found: readonly { readonly statement: Buffer }[]) =>
    found.map(({ statement }) => subjectOf(withoutLeadingComments(statement.toString("latin1")))).find((subject) => subject !== null);
  try {
    for await (const block of folder.read(name, 0)) {
      const subject = among(splitter.feed(block));
      if (subject !== undefined) return textOf(subject);
    }
  } catch (error) {
    throw error instanceof RangeError ? dmErrors.loadRun([], new Error(`${name}: ${error.message}`)) : error;
  }
  const last = among(splitter.feed(Buffer.from("\n\n")));
  return last === undefined ? null : textOf(last);
}
