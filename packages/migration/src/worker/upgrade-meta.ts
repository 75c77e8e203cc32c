/**
 * Converts a source's records in the meta schema to the current format, before a unit reads them. The records of version 0.1.0 and of an
 * imported DM 1.0 task lack some facts. Each conversion is safe to repeat, and version 0.2.0 still reads the result.
 */
import { storedFormats } from "@skein/base";
import { comparePositions, createRowDecoder, gtidSetAt, openConnection, type Position, type RowsEvent } from "@skein/mysql";
import { createCopyStore } from "../copy/copy-store.ts";
import { readLandmark } from "../copy/source/other-server.ts";
import { endpointOf } from "../endpoint.ts";
import { dmErrors, isServerFault } from "../errors.ts";
import { hasRows } from "../live/servers.ts";
import { readToEnd } from "../relay/read-to-end.ts";
import { onlineStatement, storedOnline } from "../sync/online/online-store.ts";
import { keyOf } from "../sync/rows/core/table-key.ts";
import { targetConfig } from "../sync/run/run-settings.ts";
import { parseTableInfo } from "../sync/tables/structures.ts";
import { createCheckpointStore, type TableCheckpoint } from "../target/checkpoint-store.ts";
import { createFormatTable, textLiteral } from "../target/core/meta-tables.ts";
import { checkMetaFormat } from "../target/meta-schema.ts";
import { openTarget, type Target } from "../target/target.ts";
import type { UnitContext } from "./unit-context.ts";

type Upgrade = Pick<UnitContext, "world" | "config" | "worker" | "signal">;

/** By the table whose rows they convert. Each returns its statements. */
const conversions = { copy_table: withLandmark, syncer_checkpoint: withPlaceGtids, onlineddl: withChangelogs };

/** Throws `newerFormat`. */
export async function upgradeMeta(upgrade: Upgrade): Promise<void> {
  const { world, config, worker, signal } = upgrade;
  const { metaSchema, name, sourceId } = config;
  await using target = await openTarget(world, targetConfig(config, 1), { role: "upgrade", worker, signal });
  if ((await checkMetaFormat(target, metaSchema, name, signal)).includes(sourceId)) return;
  const id = textLiteral(sourceId);
  for (const [suffix, convert] of Object.entries(conversions)) {
    if (!(await hasRows(target, `${target.metaTable(suffix)} WHERE id = ${id}`, signal))) continue;
    // An older worker must not write behind the conversion.
    if (target.epoch === 0) await target.takeOver(signal);
    const statements = await convert(upgrade, target);
    if (statements.length > 0) await target.transaction(statements, { signal, repeat: () => statements });
  }
  const mark = `REPLACE INTO ${target.metaTable("meta_format")} VALUES (${id}, ${storedFormats["meta schema"]})`;
  await target.ensure([createFormatTable(metaSchema, name), mark], signal);
}

const flavorOf = ({ config }: Upgrade) => (config.flavor === "mariadb" ? "mariadb" : "mysql");

/** A copy did not record its server. The present one is taken for it, so that a later change is noticed. */
async function withLandmark(upgrade: Upgrade, target: Target): Promise<string[]> {
  const { world, config, signal } = upgrade;
  if (config.mode !== "all" && config.mode !== "full") return [];
  const store = createCopyStore(target, config, flavorOf(upgrade));
  const whole = (await store.tables(signal)).find(({ schema }) => schema === "");
  if (whole === undefined || whole.low === null || whole.landmark !== undefined) return [];
  try {
    await using source = await openConnection(world, endpointOf(config.from), { mode: "text", signal });
    return [store.saveTable({ ...whole, landmark: await readLandmark(world, config, source, whole.low, signal) })];
  } catch (error) {
    throw isServerFault(error) ? dmErrors.databaseDriver([], error).with({ scope: "upstream" }) : error;
  }
}

/** A table's place ahead of the checkpoint had only a file and an offset, which mean nothing on the source's other servers. */
async function withPlaceGtids(upgrade: Upgrade, target: Target): Promise<string[]> {
  const { config, signal } = upgrade;
  if (!config.enableGtid) return [];
  const store = createCheckpointStore(target, flavorOf(upgrade));
  const { global, tables } = await store.load(signal);
  // A version that records the server has passed all such places.
  if (global === null || global.server !== null) return [];
  const ahead = tables.filter(
    ({ gtid, rowsEvent, position }) => gtid === null && rowsEvent > 0 && comparePositions(position, global.position) > 0,
  );
  if (ahead.length === 0) return [];
  return (await placesByGtid(upgrade, global.position, ahead)).map((place) => store.tableStatement(place));
}

/** Reads the binlog from the checkpoint, and finds the last rows event of each table that its place covers. */
async function placesByGtid(upgrade: Upgrade, checkpoint: Position, tables: readonly TableCheckpoint[]): Promise<TableCheckpoint[]> {
  const { world, config, signal } = upgrade;
  const endpoint = endpointOf(config.from);
  const gtidSet = checkpoint.gtidSet ?? (await gtidSetAt(world, endpoint, checkpoint, { serverId: 0, flavor: flavorOf(upgrade), signal }));
  const places = new Map(tables.map((table) => [keyOf(table.schema, table.table), table]));
  const found = new Map<string, TableCheckpoint>();
  let gtid: string | null = null;
  let rowsEvent = 0;
  for await (const events of readToEnd(world, endpoint, { start: { ...checkpoint, gtidSet }, by: "position", signal })) {
    for (const event of events) {
      if (event.kind === "gtid") [gtid, rowsEvent] = [event.gtid, 0];
      if (event.kind !== "rows") continue;
      rowsEvent++;
      const key = keyOf(event.table.schema, event.table.table);
      const place = places.get(key);
      if (place === undefined || (comparePositions(event.end, place.position) || rowsEvent - place.rowsEvent) > 0) continue;
      const last = found.get(key);
      const changes = (last?.gtid === gtid ? last.changes : 0) + changesIn(event, place);
      found.set(key, { ...place, position: event.end, rowsEvent, gtid, changes });
    }
    const end = events.at(-1)?.end ?? checkpoint;
    if (tables.every(({ position }) => comparePositions(end, position) > 0)) break;
  }
  return [...found.values()];
}

function changesIn(event: RowsEvent, { tableInfo }: TableCheckpoint): number {
  const { length } = createRowDecoder(event.table, tableInfo === null ? null : parseTableInfo(tableInfo)).decodePartial(event);
  return event.action === "update" ? length / 2 : length;
}

/** Only the shadow table of a gh-ost run was recorded, although its changelog table gets rows too. */
async function withChangelogs({ signal }: Upgrade, target: Target): Promise<string[]> {
  return (await storedOnline(target, signal))
    .filter(({ ghostTable, isGuess, isAbandoned }) => ghostTable.endsWith("_gho") && !isGuess && !isAbandoned)
    .map(({ ghostSchema, ghostTable }) =>
      onlineStatement(target, { ghostSchema, ghostTable: ghostTable.replace(/o$/, "c"), ddls: [] }, false),
    );
}
