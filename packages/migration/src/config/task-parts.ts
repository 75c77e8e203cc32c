/** Splits a task file into its settings for each source. All references must resolve; `parseTask` checks that first. */
import { checkShape } from "@skein/base";
import { dmErrors } from "../errors.ts";
import { defaultShadowRules, defaultTrashRules } from "../filter/core/online-ddl.ts";
import { endpointFromShape } from "./endpoint.ts";
import type { Block, Keys, ShapeOf } from "./keys.ts";
import { at } from "./place.ts";
import { type AllowListShape, allowListKeys, expressionKeys, filterKeys, routeKeys } from "./rule-keys.ts";
import type { FileReader } from "./security.ts";
import { emptyTableFilter, type ShardMode, type TaskPart } from "./subtask-config.ts";
import { type InstanceShape, metaKeys, type TaskShape, taskKeys } from "./task-keys.ts";
import { dumperKeys, loaderKeys, syncerKeys, validatorKeys } from "./unit-keys.ts";
import { dumperOf, loaderOf, syncerOf, validatorOf } from "./units.ts";

/** One part per instance. The target's password stays as it is written; `readFile` reads its TLS paths. */
export function taskParts(shape: TaskShape, readFile?: FileReader): TaskPart[] {
  const task = taskKeys.read(shape, "");
  if (shape["target-database"] === undefined) throw dmErrors.targetMissing([]);
  const common = {
    name: task.name,
    mode: task.mode,
    shardMode: shardModeOf(shape),
    strictOptimisticShardMode: task.strictOptimisticShardMode,
    ignoreCheckingItems: task.ignoreCheckingItems,
    accept: task.accept,
    metaSchema: task.metaSchema,
    timezone: task.timezone,
    throttle: task.throttle,
    caseSensitive: task.caseSensitive,
    onlineDdl: task.onlineDdl || task.onlineDdlScheme !== "",
    shadowTableRules: task.shadowTableRules.length > 0 ? task.shadowTableRules : defaultShadowRules,
    trashTableRules: task.trashTableRules.length > 0 ? task.trashTableRules : defaultTrashRules,
    reverse: task.reverse,
    cleanDumpFile: task.cleanDumpFile,
    collationCompatible: task.collationCompatible,
    asyncCheckpointFlush: task.experimental.asyncCheckpointFlush,
    to: endpointFromShape(shape["target-database"], "target-database", readFile),
  };
  return shape["mysql-instances"].map((instance, index) => {
    const { dumper, loader, syncer, validator } = unitBlocks(shape, instance, `mysql-instances[${index}]`);
    const list = allowListName(instance);
    return {
      ...common,
      sourceId: instance["source-id"],
      meta: instance.meta === undefined ? null : metaKeys.read(instance.meta, `mysql-instances[${index}].meta`),
      routes: instance["route-rules"].map((name) => routeKeys.read(named(shape.routes, name), `routes.${name}`)),
      filters: instance["filter-rules"].map((name) => filterKeys.read(named(shape.filters, name), `filters.${name}`)),
      blockAllowList: list === "" ? emptyTableFilter : allowListKeys.read(named(allowLists(shape), list), `block-allow-list.${list}`),
      expressionFilters: instance["expression-filters"].map((name) => ({
        name,
        ...expressionKeys.read(named(shape["expression-filter"], name), `expression-filter.${name}`),
      })),
      dumper: at(dumper.where, () => dumperOf(dumper.shape, dumper.where)),
      loader: at(loader.where, () => loaderOf(loader.shape, task.name, task.mode, loader.where)),
      syncer: at(syncer.where, () => syncerOf(syncer.shape, shape["target-database"]?.session ?? {}, syncer.where)),
      validator: at(validator.where, () => validatorOf(validator.shape, validator.where)),
    };
  });
}

/** The instance's blocks: its own, or the named ones, or the defaults; its numbers of threads win. */
function unitBlocks(shape: TaskShape, instance: InstanceShape, own: string) {
  const pick = <T extends Keys>(keys: Block<T>, inline: ShapeOf<T> | undefined, field: keyof TaskShape, name: string) => {
    if (inline !== undefined) return { shape: inline, where: `${own}.${field.slice(0, -1)}` }; // `syncer` for `syncers`
    if (name === "") return { shape: checkShape(keys.schema, {}, field), where: field };
    return { shape: named(shape[field] as Readonly<Record<string, ShapeOf<T>>>, name), where: `${field}.${name}` };
  };
  const dumper = pick(dumperKeys, instance.mydumper, "mydumpers", instance["mydumper-config-name"]);
  const loader = pick(loaderKeys, instance.loader, "loaders", instance["loader-config-name"]);
  const syncer = pick(syncerKeys, instance.syncer, "syncers", instance["syncer-config-name"]);
  const threads = (given: number, usual: number) => (given > 0 ? given : usual);
  return {
    dumper: { ...dumper, shape: { ...dumper.shape, threads: threads(instance["mydumper-thread"], dumper.shape.threads) } },
    loader: { ...loader, shape: { ...loader.shape, "pool-size": threads(instance["loader-thread"], loader.shape["pool-size"]) } },
    syncer: { ...syncer, shape: { ...syncer.shape, "worker-count": threads(instance["syncer-thread"], syncer.shape["worker-count"]) } },
    validator: pick(validatorKeys, undefined, "validators", instance["validator-config-name"]),
  };
}

function named<T>(blocks: Readonly<Record<string, T>>, name: string): T {
  return blocks[name] as T;
}

export function allowListName(instance: InstanceShape): string {
  return instance["block-allow-list"] === "" ? instance["black-white-list"] : instance["block-allow-list"];
}

export function allowLists(shape: TaskShape): Record<string, AllowListShape> {
  return { ...shape["black-white-list"], ...shape["block-allow-list"] };
}

function shardModeOf(shape: TaskShape): ShardMode {
  const mode = taskKeys.keys.shardMode.read(shape["shard-mode"]);
  return mode === "" && shape["is-sharding"] === true ? "pessimistic" : mode;
}
