/** Ties a load to the dump that it began with: offsets and the binlog position mean nothing in another one. */

import { createHash } from "node:crypto";
import { checkFormat } from "@skein/base";
import { dmErrors } from "../../errors.ts";
import { hasRows } from "../../live/servers.ts";
import { metaTableOptions, textLiteral, textOf } from "../../target/core/meta-tables.ts";
import type { Target } from "../../target/target.ts";
import { isMissingTable } from "../../target/target-errors.ts";
import { saveAll } from "../copy-store.ts";
import { changesSinceBegun, type FileDoubt, formatMarkOf, missingData } from "./core/dump-files.ts";
import { type DumpFolder, listDump, readWhole } from "./dump-folder.ts";

const metadataBytesMax = 16 * 1024 * 1024;

/** A dump is known by its `metadata`, which has its times and position, and which a new dump removes first and writes last. */
export interface LoadedDump {
  readonly folder: DumpFolder;
  readonly metadata: Buffer;
  readonly sizes: ReadonlyMap<string, number>;
  /** Throws 34030 unless all that was read so far came from this dump. */
  confirm(): Promise<void>;
}

export async function openLoadedDump(folder: DumpFolder): Promise<LoadedDump> {
  const read = () => readWhole(folder, "metadata", metadataBytesMax);
  await listDump(folder);
  const metadata = await read();
  checkFormat("dump", folder.path, formatMarkOf(metadata.toString()));
  return {
    folder,
    metadata,
    // Listed after the metadata was read, so that `confirm` vouches for the list too.
    sizes: await listDump(folder),
    async confirm() {
      const present = await read().catch(async (error: unknown) => {
        if ((await folder.list())?.has("metadata") === true) throw error;
        return null;
      });
      if (present?.equals(metadata) !== true) throw dmErrors.dumpReplaced([folder.path]);
    },
  };
}

/** One row per data file with progress, and one for `metadata`, which has that file's hash as its `cp_table`, and offset 1 once all is loaded. */
export function createCheckpointTable(name: string): string {
  return `CREATE TABLE IF NOT EXISTS ${name} (
  \`id\` varchar(64) NOT NULL,
  \`filename\` varchar(255) NOT NULL,
  \`cp_schema\` varchar(128) NOT NULL,
  \`cp_table\` varchar(128) NOT NULL,
  \`offset\` bigint NOT NULL,
  \`end_pos\` bigint NOT NULL,
  \`create_time\` timestamp NOT NULL DEFAULT CURRENT_TIMESTAMP,
  \`update_time\` timestamp NOT NULL DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP,
  PRIMARY KEY (\`id\`,\`filename\`)
) ${metaTableOptions}`;
}

export function saveOffset(
  checkpoint: string,
  sourceId: string,
  file: { readonly name: string; readonly schema: string; readonly table: string; readonly sizeBytes: number },
  offset: number,
): string {
  const texts = [sourceId, file.name, file.schema, file.table].map(textLiteral).join(", ");
  return `REPLACE INTO ${checkpoint} (id, filename, cp_schema, cp_table, \`offset\`, end_pos) VALUES (${texts}, ${offset}, ${file.sizeBytes})`;
}

export function removeOffsets(
  checkpoint: string,
  sourceId: string,
  { schema, table }: { readonly schema: string; readonly table: string },
): string {
  return `DELETE FROM ${checkpoint} WHERE id = ${textLiteral(sourceId)} AND cp_schema = ${textLiteral(schema)} AND cp_table = ${textLiteral(table)}`;
}

export interface Offsets {
  /** What earlier runs have reached in each file. */
  readonly done: ReadonlyMap<string, number>;
  readonly doubts: readonly FileDoubt[];
}

/** Records which dump is loaded. Throws 34030 if earlier runs loaded another. */
export async function claimOffsets(target: Target, checkpoint: string, dump: LoadedDump, signal: AbortSignal): Promise<Offsets> {
  const { sourceId } = target;
  const sql = `SELECT filename, \`offset\`, end_pos, cp_table FROM ${checkpoint} WHERE id = ${textLiteral(sourceId)}`;
  const files = (await target.query(sql, signal)).rows.map(([name, offset, size, table]) => ({
    name: textOf(name ?? ""),
    offset: Number(offset),
    sizeBytes: Number(size),
    table,
  }));
  const known = files.find(({ name }) => name === "metadata");
  // Progress that was stored without a hash can be checked only by the sizes of its files.
  const isSame =
    known === undefined
      ? files.every(({ name, sizeBytes }) => (dump.sizes.get(name) ?? sizeBytes) === sizeBytes)
      : known.table === hashOf(dump);
  if (!isSame) throw dmErrors.dumpReplaced([dump.folder.path]);
  // Once the load has begun, the user may correct a row that stopped it.
  const gap = files.length === 0 ? missingData(dump.metadata.toString("utf8"), dump.sizes) : null;
  if (gap !== null) throw dmErrors.loadRun([], new Error(`${dump.folder.path} ${gap}`));
  if (known === undefined) await saveDump(target, checkpoint, dump, "begun");
  const begun = files.filter((file) => file !== known);
  const cut = begun.find(({ name, offset, sizeBytes }) => offset < sizeBytes && (dump.sizes.get(name) ?? 0) < offset);
  if (cut !== undefined) {
    const problem = `${cut.name} is missing or shorter than the ${cut.offset} bytes that are loaded; put it back, and change only what follows them`;
    throw dmErrors.loadRun([], new Error(problem));
  }
  const doubts = changesSinceBegun(dump.metadata.toString("utf8"), dump.sizes, begun);
  return { done: new Map(files.map(({ name, offset }) => [name, offset])), doubts };
}

export async function saveDump(target: Target, checkpoint: string, dump: LoadedDump, stage: "begun" | "loaded"): Promise<void> {
  const file = { name: "metadata", schema: "", table: hashOf(dump), sizeBytes: 0 };
  await saveAll(target, [saveOffset(checkpoint, target.sourceId, file, Number(stage === "loaded"))]);
}

/** Whether an earlier run has loaded its whole dump, and may have removed it. */
export function wasLoaded(target: Target, checkpoint: string, signal: AbortSignal): Promise<boolean> {
  return hasRows(target, `${checkpoint} WHERE id = ${textLiteral(target.sourceId)} AND filename = 'metadata' AND \`offset\` = 1`, signal);
}

export function isHalfLoaded(target: Target, signal: AbortSignal): Promise<boolean> {
  const own = `id = ${textLiteral(target.sourceId)} AND filename = 'metadata' AND \`offset\` = 0`;
  return hasRows(target, `${target.metaTable("loader_checkpoint")} WHERE ${own}`, signal).catch((error: unknown) => {
    if (isMissingTable(error)) return false;
    throw error;
  });
}

const hashOf = ({ metadata }: LoadedDump): string => createHash("sha256").update(metadata).digest("hex");
