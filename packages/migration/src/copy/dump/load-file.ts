/** Loads one data file from its recorded offset. Each transaction commits rows together with the offset after them. */
import { quoteByteString, quoteIdentifier } from "@skein/mysql";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { dmErrors } from "../../errors.ts";
import { bytesOf, textLiteral } from "../../target/core/meta-tables.ts";
import type { Target } from "../../target/target.ts";
import type { Pace } from "../../unit.ts";
import { textOnlyColumns } from "../core/columns.ts";
import {
  type Doubt,
  escapeDoubts,
  insertDoubts,
  listedColumns,
  resultDoubts,
  settingDoubts,
  zoneDoubts,
  zoneOf,
} from "../core/insert-doubts.ts";
import { commitRows } from "../rows/merged-rows.ts";
import { insertRefusal } from "../rows/refuse-values.ts";
import { insertTail, insertVerb } from "../rows/row-writer.ts";
import { targetName } from "../tables/structures.ts";
import { isOwnDump } from "./core/dump-files.ts";
import { rewriteInsert, SqlSplitter, withoutLeadingComments } from "./core/split-sql.ts";
import { statementBytesMax } from "./dump-contents.ts";
import { type LoadedDump, saveOffset } from "./loaded-dump.ts";
import type { LoadedTable } from "./loaded-tables.ts";

const transactionBytes = 8 * 1024 * 1024;

export interface DataFile {
  readonly name: string;
  readonly schema: string;
  readonly table: string;
  readonly sizeBytes: number;
  doneBytes: number;
  /** By this run. */
  writtenRows: number;
}

export interface FileLoad {
  readonly config: SubtaskConfig;
  /** The source's. */
  readonly flavor: "mysql" | "mariadb";
  readonly target: Target;
  /** The table of offsets. */
  readonly checkpoint: string;
  readonly dump: LoadedDump;
  readonly pace: Pace | undefined;
  readonly isStopping: () => boolean;
  readonly isProtected: (table: LoadedTable) => Promise<boolean>;
  readonly warn: (key: string, file: string, reason: string) => Promise<void>;
  readonly onCommit: (rows: number) => void;
}

export async function loadFile(load: FileLoad, file: DataFile, table: LoadedTable, signal: AbortSignal): Promise<void> {
  const { config, flavor, target, checkpoint, dump } = load;
  const begin = file.doneBytes;
  const splitter = new SqlSplitter({ statementBytesMax });
  const rewrite = {
    verb: insertVerb(config, table.place, false),
    name: targetName(table.route),
    names: listedColumns(table.definition).map(({ name }) => quoteIdentifier(bytesOf(name))),
    textColumns: textOnlyColumns(table.definition, table.place.definition),
    extraNames: table.route.extracted.map(({ column }) => quoteIdentifier(bytesOf(column))),
    extraLiterals: table.route.extracted.map(({ value }) => `_utf8mb4${quoteByteString(bytesOf(value))}`),
  };
  const refuse = insertRefusal({ flavor, target }, table.definition, table.place.definition);
  const tail = insertTail(config, table.place, false);
  const doubtsOf = insertDoubts(table, table.place.definition);
  const warned = new Set<string>();
  const warn = async (doubts: readonly Doubt[]) => {
    for (const { key, reason } of doubts) {
      if (!warned.has(key)) await load.warn(key, file.name, reason);
      warned.add(key);
    }
  };
  const isOwn = isOwnDump(dump.metadata.toString("utf8"));
  const expected = {
    // TiDB is not known to say how many rows a statement had.
    duplicates: (target.isTiDB && target.isSkein !== true) || !table.place.isNew || config.loader.onDuplicateLogical !== "",
    // Skein writes each value exactly, even one that its column holds only with a warning.
    warnings: isOwn,
  };
  // If the file is half loaded, an earlier run has judged its head.
  let zone = isOwn || begin > 0 ? "UTC" : null;
  let statements: string[] = [];
  let size = 0;
  const commit = async (offset: number) => {
    await dump.confirm();
    const mark = saveOffset(checkpoint, config.sourceId, file, offset);
    const results = await commitRows(target, table, [table.place.session, ...statements, mark], () => load.isProtected(table), {
      signal,
      wasApplied: async (connection) => {
        const { rows } = await connection.query(
          `SELECT 1 FROM ${checkpoint} WHERE id = ${textLiteral(config.sourceId)} AND filename = ${textLiteral(file.name)} AND \`offset\` >= ${offset}`,
        );
        return rows.length > 0;
      },
    });
    const written = (results ?? []).slice(1, -1);
    await warn(resultDoubts(written, table, expected));
    const rows = written.reduce((sum, { affectedRows }) => sum + affectedRows, 0);
    file.writtenRows += rows;
    statements = [];
    size = 0;
    file.doneBytes = offset;
    load.onCommit(rows);
  };
  const take = async (found: readonly { readonly statement: Buffer; readonly endOffset: number }[]) => {
    for (const { statement, endOffset } of found) {
      const text = withoutLeadingComments(statement.toString("latin1"));
      const sql = rewriteInsert(text, rewrite);
      if (sql === null) {
        await warn(settingDoubts(text, table));
        zone = zoneOf(text) ?? zone;
        if (isHarmless(text)) continue;
        throw dmErrors.loadRun([], new Error(`${file.name}: a statement before offset ${begin + endOffset} is not a supported INSERT`));
      }
      await warn([...doubtsOf(text), ...zoneDoubts(zone, table)]);
      if (!isOwn) await warn(escapeDoubts(text, table));
      refuse?.(text);
      await load.pace?.(signal);
      statements.push(sql + tail);
      size += sql.length;
      if (size >= transactionBytes) await commit(begin + endOffset);
      if (load.isStopping() && size === 0) return;
    }
  };
  try {
    let offset = begin;
    for await (const block of dump.folder.read(file.name, begin)) {
      offset += block.length;
      await take(splitter.feed(block));
      if (load.isStopping() && size === 0) return;
    }
    if (offset !== file.sizeBytes) throw new RangeError("the file changed while it was loaded");
    await take(splitter.end());
  } catch (error) {
    if (error instanceof RangeError) throw dmErrors.loadRun([], new Error(`${file.name}: ${error.message}`));
    throw error;
  }
  await commit(file.sizeBytes);
}

const setting =
  /^(?:\/\*!\d*\s*)?(?:SET|ALTER\s+TABLE\s+\S+\s+(?:DIS|EN)ABLE\s+KEYS|LOCK\s+TABLES|UNLOCK\s+TABLES|START\s+TRANSACTION|BEGIN|COMMIT)\b/i;
/** After SET STATEMENT … FOR, or after a setting that lacks its `;`. */
const change = /\s(?:INSERT|REPLACE|UPDATE|DELETE|LOAD)\s/i;

/** The dump tool's session settings are ignored; the loader uses its own. */
function isHarmless(statement: string): boolean {
  const bare = statement.replaceAll(/\/\*(?!!)[^]*?\*\//g, "").trim();
  return bare === "" || (setting.test(bare) && !change.test(bare.replaceAll(/`[^`]*`/g, "")));
}
