/**
 * Subtasks and sources as the metastore keeps them: TOML, with the keys that upstream tools read there.
 * What belongs to a source is stored with the source only; a subtask takes it from there each time it is read.
 */

import { ConfigError, checkShape, readToml as readTomlText, type Static, stringifyToml, type TSchema, Type } from "@skein/base";
import { dmErrors } from "../errors.ts";
import { endpointFromShape, endpointToShape } from "./endpoint.ts";
import { block, idle, lenient, listOf, maybe, optional, part, text } from "./keys.ts";
import { allowListKeys, databaseKeys, expressionKeys, filterKeys, routeKeys } from "./rule-keys.ts";
import { dbConfigOf, type SourceConfig } from "./source-config.ts";
import { sourceKeys } from "./source-keys.ts";
import { sourceOfShape, sourceToShape } from "./source-yaml.ts";
import { emptyTableFilter, type SubtaskConfig } from "./subtask-config.ts";
import { commonKeys, experimentalKeys, metaKeys, modeKey } from "./task-keys.ts";
import { withSource } from "./task-yaml.ts";
import { throttleKey } from "./throttle-keys.ts";
import { dumperKeys, loaderKeys, syncerKeys, validatorKeys } from "./unit-keys.ts";
import { dumperOf, dumperToShape, loaderOf, loaderToShape, syncerOf, syncerToShape, validatorOf, validatorToShape } from "./units.ts";

/** The subtask's own keys; those of its dump, load and replication stand beside them, not in blocks. */
const subtaskKeys = block({
  name: text("name", "", "the task"),
  mode: { ...modeKey, name: "mode" },
  sourceId: text("source-id", "", "the source"),
  ...commonKeys,
  throttle: throttleKey,
  until: maybe("until", Type.String(), "where replication ends"),
  formerCollations: maybe("former-collations", Type.Array(Type.String()), "those of the old side, for a way back"),
  filteredTables: maybe("filtered-tables", Type.Array(Type.String()), "those that the task had filtered, for a way back"),
  routes: listOf("route-rules", routeKeys, "the instance's routes"),
  filters: listOf("filter-rules", filterKeys, "its filters, without those of the source"),
  expressionFilters: listOf("expression-filter", block({ name: text("name", "", ""), ...expressionKeys.keys }), "its row filters"),
  meta: optional("meta", metaKeys, "its start point"),
  blockAllowList: optional("block-allow-list", allowListKeys, "its tables"),
  onlineDdlScheme: idle("online-ddl-scheme"),
  serverId: idle("server-id", 0),
  flavor: idle("flavor"),
  heartbeatUpdateInterval: idle("heartbeat-update-interval", 1),
  heartbeatReportInterval: idle("heartbeat-report-interval", 10),
  enableHeartbeat: idle("enable-heartbeat", false),
  relayDir: idle("relay-dir"),
  useRelay: idle("use-relay", false),
  mappingRule: idle("mapping-rule", []),
  logLevel: idle("log-level"),
  logFile: idle("log-file"),
  logFormat: idle("log-format"),
  logRotate: idle("log-rotate"),
  pprofAddr: idle("pprof-addr"),
  statusAddr: idle("status-addr"),
  ansiQuotes: idle("ansi-quotes", false),
});

const storedSubtask = lenient(
  block({
    ...subtaskKeys.keys,
    ...dumperKeys.keys,
    ...loaderKeys.keys,
    ...syncerKeys.keys,
    from: part("from", databaseKeys.schema, ""),
    to: part("to", databaseKeys.schema, ""),
    validator: part("ValidatorCfg", lenient(validatorKeys), ""),
    experimental: part("experimental", lenient(experimentalKeys), ""),
  }),
);

/** If `source` is given, the filters inherited from it are omitted. */
export function subtaskToToml(subtask: SubtaskConfig, source?: SourceConfig): string {
  const own = subtask.own ?? subtask;
  const ofSource = new Set((subtask.own === undefined ? (source?.filters ?? []) : []).map((rule) => JSON.stringify(rule)));
  const filters = own.filters.filter((rule) => !ofSource.has(JSON.stringify(rule)));
  return toToml({
    "is-sharding": subtask.shardMode !== "",
    ...subtaskKeys.write({
      ...subtask,
      ...own,
      accept: subtask.accept,
      reverse: subtask.reverse,
      filters,
      throttle: subtask.throttle ?? null,
      until: subtask.until,
      formerCollations: subtask.formerCollations,
      filteredTables: subtask.filteredTables,
    }),
    ...dumperToShape(subtask.dumper),
    ...loaderToShape(subtask.loader),
    // Stored tasks have `replace` by default, so the former key says that it was asked for.
    "on-duplicate": subtask.loader.onDuplicateLogical === "replace" ? "replace" : "",
    "on-duplicate-logical": subtask.loader.onDuplicateLogical || "replace",
    ...syncerToShape(subtask.syncer),
    from: endpointToShape(subtask.from),
    to: endpointToShape(subtask.to),
    ValidatorCfg: { ...validatorToShape(subtask.validator), "start-time": "" },
    experimental: experimentalKeys.write(subtask),
  });
}

/**
 * If `source` is null, the source's part is what was stored with the subtask, enough to show it, not to run it. `decrypt` gives
 * passwords in clear. Throws 20004 for a text that was not written by `subtaskToToml` or TiDB DM.
 */
export function subtaskFromToml(
  toml: string,
  source: SourceConfig | null,
  options: { readonly decrypt?: (text: string) => string } = {},
): SubtaskConfig {
  const shape = readToml(storedSubtask, toml, "stored subtask");
  const decrypt = options.decrypt ?? ((password: string) => password);
  if (shape.name === "" || shape["source-id"] === "" || shape.mode === "")
    throw dmErrors.configToml(["decode stored subtask failed"], new Error("it has no name, source-id or mode"));
  const isDefault = shape["on-duplicate-logical"] === "replace" && shape["on-duplicate"] !== "replace";
  const { meta, blockAllowList, ...own } = subtaskKeys.read(shape, "");
  return withSource(
    {
      ...own,
      meta,
      blockAllowList: blockAllowList ?? emptyTableFilter,
      ...experimentalKeys.read(shape.experimental, "experimental"),
      to: dbConfigOf(endpointFromShape(shape.to, "to"), decrypt),
      dumper: dumperOf(shape, ""),
      loader: loaderOf(isDefault ? { ...shape, "on-duplicate-logical": "" } : shape, own.name, own.mode, ""),
      syncer: syncerOf(shape, shape.to.session, ""),
      validator: validatorOf(shape.ValidatorCfg, "ValidatorCfg"),
    },
    source ?? sourceOfShape(checkShape(sourceKeys.schema, { "source-id": own.sourceId, from: shape.from }, "stored subtask")),
    decrypt,
  );
}

/** Passwords are stored as the user typed them. */
export function sourceToToml(source: SourceConfig): string {
  return toToml({ ...sourceToShape(source), "auto-fix-gtid": false, "meta-dir": "", charset: "", tracer: undefined });
}

/** Throws 20004, and the codes of source.yaml for values that it refuses. */
export function sourceFromToml(toml: string): SourceConfig {
  return sourceOfShape(readToml(lenient(sourceKeys), toml, "stored source"));
}

/** TOML has no null, so unset values are omitted. */
function toToml(table: Readonly<Record<string, unknown>>): string {
  const withoutUnset = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(withoutUnset);
    if (typeof value !== "object" || value === null) return value;
    const set = Object.entries(value).filter(([, item]) => item !== null && item !== undefined);
    return Object.fromEntries(set.map(([key, item]) => [key, withoutUnset(item)]));
  };
  return stringifyToml(withoutUnset(table));
}

function readToml<T extends TSchema>(schema: T, toml: string, file: string): Static<T> {
  try {
    return readTomlText(schema, toml, file);
  } catch (error) {
    if (error instanceof ConfigError) throw dmErrors.configToml([`decode ${file} failed`], error);
    throw error;
  }
}
