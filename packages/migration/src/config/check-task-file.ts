/** Checks that span several keys of a task file, such as references to named blocks. They run in the documented order. */

import { isDeepStrictEqual } from "node:util";
import { parseExtraArguments } from "../copy/core/extra-args.ts";
import { dmErrors } from "../errors.ts";
import { createOnlineTables } from "../filter/core/online-ddl.ts";
import { checkedAccept } from "../findings.ts";
import { nameLengthMax } from "../target/core/meta-tables.ts";
import { checkAllowList, checkEventFilter, checkExpression, checkRoute } from "./check-rules.ts";
import { checkingItems, checkingItemsText } from "./checking-items.ts";
import { at } from "./place.ts";
import { allowListKeys, expressionKeys, filterKeys, routeKeys } from "./rule-keys.ts";
import type { TaskPart } from "./subtask-config.ts";
import { type TaskShape, taskKeys } from "./task-keys.ts";
import { allowListName, allowLists } from "./task-parts.ts";
import { checkTimezone } from "./timezone.ts";

/** The checkpoint table `<task>_syncer_checkpoint` needs a name that a server accepts. */
const taskNameLengthMax = nameLengthMax - "_syncer_checkpoint".length;

/** Every name in an instance must refer to a block; `taskParts` relies on this. */
export function checkTaskFile(shape: TaskShape): void {
  if (shape.name === "") throw dmErrors.taskNameMissing([]);
  const nameLength = Array.from(shape.name).length;
  at("name", () => {
    if (nameLength > taskNameLengthMax)
      throw new RangeError(
        `${nameLength} characters, and at most ${taskNameLengthMax} leave room in the names of the task's tables in the meta schema`,
      );
  });
  const { mode, metaSchema, shardMode, strictOptimisticShardMode, ignoreCheckingItems, timezone } = taskKeys.read(shape, "");
  at("meta-schema", () => {
    const { length } = Array.from(metaSchema);
    if (length > nameLengthMax) throw new RangeError(`${length} characters, and a database's name has at most ${nameLengthMax}`);
  });
  at("ignore-checking-items", () => {
    for (const item of ignoreCheckingItems)
      if (!Object.hasOwn(checkingItems, item)) throw dmErrors.checkItemUnknown([item, checkingItemsText()]);
  });
  at("accept", () => checkedAccept(shape.accept ?? []));
  at("is-sharding", () => {
    if (shape["is-sharding"] === false && shardMode !== "")
      throw new RangeError(`false conflicts with \`shard-mode: ${shardMode}\`: leave one of them out`);
  });
  at("strict-optimistic-shard-mode", () => {
    if (strictOptimisticShardMode && shardMode !== "optimistic") throw dmErrors.strictOptimistic([]);
  });
  at("shadow-table-rules", () => createOnlineTables(shape["shadow-table-rules"], []));
  at("trash-table-rules", () => createOnlineTables([], shape["trash-table-rules"]));
  at("timezone", () => checkTimezone(timezone));
  if (shape["target-database"] === undefined) throw dmErrors.targetMissing([]);
  if (shape["mysql-instances"].length === 0) throw dmErrors.instancesMissing([]);
  at("column-mappings", () => {
    if (Object.keys(shape["column-mappings"]).length > 0) throw dmErrors.columnMapping([]);
  });
  checkInstances(shape, mode === "incremental");
}

function checkInstances(shape: TaskShape, needsMeta: boolean): void {
  const used = new Map<string, Set<string>>();
  const seen = new Map<string, number>();
  for (const [index, instance] of shape["mysql-instances"].entries()) {
    const where = `mysql-instances[${index}]`;
    const source = instance["source-id"];
    at(`${where}.source-id`, () => {
      if (source === "") throw new RangeError("is required");
      const first = seen.get(source);
      if (first !== undefined) throw dmErrors.instancesSameSource([first, index, source]);
    });
    seen.set(source, index);
    const { meta } = instance;
    at(`${where}.meta`, () => {
      if (needsMeta && meta !== undefined && meta["binlog-name"] === "" && meta["binlog-gtid"] === "")
        throw dmErrors.metaMissing([`mysql-instance: ${index}th: source ${source}: `]);
    });
    const named = (key: string, names: readonly string[], field: keyof TaskShape, missing: (name: string) => Error) =>
      at(`${where}.${key}`, () => {
        const duplicates = names.filter((name, position) => names.indexOf(name) !== position);
        if (duplicates.length > 0) throw dmErrors.ruleDuplicate([index, duplicates]);
        for (const name of names) {
          if (!Object.hasOwn(shape[field] as object, name)) throw missing(name);
          used.set(field, (used.get(field) ?? new Set()).add(name));
        }
      });
    named("route-rules", instance["route-rules"], "routes", (name) => dmErrors.routeMissing([index, name]));
    named("filter-rules", instance["filter-rules"], "filters", (name) => dmErrors.filterMissing([index, name]));
    named("column-mapping-rules", instance["column-mapping-rules"], "column-mappings", (name) =>
      dmErrors.columnMappingMissing([index, name]),
    );
    named("expression-filters", instance["expression-filters"], "expression-filter", (name) => dmErrors.expressionMissing([index, name]));
    const listName = allowListName(instance);
    at(`${where}.block-allow-list`, () => {
      if (listName !== "" && !Object.hasOwn(allowLists(shape), listName)) throw dmErrors.allowListMissing([index, listName]);
    });
    const one = (name: string) => (name === "" ? [] : [name]);
    const { "mydumper-config-name": dumper, "loader-config-name": loader, "syncer-config-name": syncer } = instance;
    at(where, () => {
      // Files that TiDB DM's OpenAPI gives have a block under its name and once more in the instance.
      const conflicts = (name: string, inline: unknown, blocks: object) =>
        name !== "" && inline !== undefined && !isDeepStrictEqual(inline, (blocks as Readonly<Record<string, unknown>>)[name]);
      if (conflicts(dumper, instance.mydumper, shape.mydumpers)) throw dmErrors.mydumperConflict([]);
      if (conflicts(loader, instance.loader, shape.loaders)) throw dmErrors.loaderConflict([]);
      if (conflicts(syncer, instance.syncer, shape.syncers)) throw dmErrors.syncerConflict([]);
    });
    named("mydumper-config-name", one(dumper), "mydumpers", (name) => dmErrors.mydumperMissing([index, name]));
    named("loader-config-name", one(loader), "loaders", (name) => dmErrors.loaderMissing([index, name]));
    named("syncer-config-name", one(syncer), "syncers", (name) => dmErrors.syncerMissing([index, name]));
    named("validator-config-name", one(instance["validator-config-name"]), "validators", (name) =>
      dmErrors.validatorMissing([index, name]),
    );
  }
  // Allow lists may go unused; any other unreferenced block is a mistake.
  const fields = ["routes", "filters", "mydumpers", "loaders", "syncers", "expression-filter", "validators"] as const;
  const unused = fields.flatMap((field) =>
    Object.keys(shape[field]).flatMap((name) => (used.get(field)?.has(name) === true ? [] : [{ field, name }])),
  );
  const [first] = unused;
  if (first !== undefined)
    at(`${first.field}.${first.name}`, () => {
      throw dmErrors.unusedConfigs([unused.map(({ name }) => name).sort()]);
    });
}

/** Deprecated keys, and lists that were written and not named: their sources copy all that they have. */
export function taskWarnings(shape: TaskShape): string[] {
  const warnings = shape["remove-meta"]
    ? ["`remove-meta` in task config is deprecated, please use `start-task ... --remove-meta` instead"]
    : [];
  const named = new Set(shape["mysql-instances"].map(allowListName));
  const idle = Object.keys(allowLists(shape)).filter((name) => !named.has(name));
  const whole = shape["mysql-instances"].filter((instance) => allowListName(instance) === "").map((instance) => instance["source-id"]);
  if (idle.length > 0 && whole.length > 0)
    warnings.push(
      `no instance names \`block-allow-list\` ${idle.join(", ")}, and ${whole.join(", ")} has none: all its tables are migrated`,
    );
  for (const { "source-id": source, "block-allow-list": list, "black-white-list": old } of shape["mysql-instances"])
    if (list !== "" && old !== "" && old !== list)
      warnings.push(`${source} names \`block-allow-list\` ${list}, so its \`black-white-list\` ${old} is ignored; make one list of both`);
  for (const name of Object.keys(shape["black-white-list"]))
    if (Object.hasOwn(shape["block-allow-list"], name))
      warnings.push(`\`black-white-list\` ${name} is ignored, since a \`block-allow-list\` has the same name; make one list of both`);
  for (const [name, rule] of Object.entries(shape.filters)) {
    const { events, sqlPatterns } = filterKeys.read(rule, `filters.${name}`);
    if (events.length + sqlPatterns.length === 0)
      warnings.push(`filter ${name} has neither \`events\` nor \`sql-pattern\`, so it has no effect`);
  }
  return warnings;
}

/** Validates the named rules and the dumper's options. */
export function checkTaskRules(shape: TaskShape, parts: readonly TaskPart[]): void {
  for (const [index, part] of parts.entries()) at(`mysql-instances[${index}]`, () => parseExtraArguments(part.dumper.extraArgs));
  for (const [name, rule] of Object.entries(shape["expression-filter"]))
    at(`expression-filter.${name}`, () => checkExpression({ name, ...expressionKeys.read(rule, "") }));
  for (const [name, rule] of Object.entries(shape.routes)) checkRoute(routeKeys.read(rule, `routes.${name}`), `routes.${name}`);
  for (const [name, rule] of Object.entries(shape.filters)) checkEventFilter(filterKeys.read(rule, `filters.${name}`), `filters.${name}`);
  for (const [name, list] of Object.entries(allowLists(shape)))
    checkAllowList(allowListKeys.read(list, `block-allow-list.${name}`), `block-allow-list.${name}`);
}
