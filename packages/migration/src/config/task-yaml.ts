/**
 * task.yaml: read and checked, joined with its sources into subtasks, one per source; and put together again from them, because
 * only subtasks are stored.
 */

import { withoutFolder } from "@skein/mysql";
import { stringify } from "yaml";
import { dmErrors } from "../errors.ts";
import { checkTaskFile, checkTaskRules, taskWarnings } from "./check-task-file.ts";
import { endpointToShape, type PrintOptions } from "./endpoint.ts";
import { inFile } from "./place.ts";
import { readShape } from "./read-shape.ts";
import {
  type AllowListShape,
  allowListKeys,
  type ExpressionShape,
  expressionKeys,
  type FilterShape,
  filterKeys,
  type RouteShape,
  routeKeys,
} from "./rule-keys.ts";
import { maskSecrets } from "./secrets.ts";
import type { FileReader } from "./security.ts";
import { dbConfigOf, type SourceConfig } from "./source-config.ts";
import type { SubtaskConfig, TaskMode, TaskPart } from "./subtask-config.ts";
import { type TaskShape, taskKeys } from "./task-keys.ts";
import { taskParts } from "./task-parts.ts";
import type { DumperShape, LoaderShape, SyncerShape, ValidatorShape } from "./unit-keys.ts";
import { dumperToShape, loaderToShape, syncerToShape, validatorToShape } from "./units.ts";

/** A task that was read and checked by itself; `makeSubtasks` joins it with its sources. */
export interface Task {
  readonly name: string;
  readonly mode: TaskMode;
  readonly shape: TaskShape;
  readonly sourceIds: readonly string[];
  /** Warnings about settings that are valid but probably unintended. */
  readonly warnings: readonly string[];
}

/** Throws a CodedError for the first thing that is wrong. */
export function parseTask(yaml: string, options: { readonly file?: string } = {}): Task {
  const shape = readShape(taskKeys.schema, yaml, options.file ?? "task.yaml", "decode task config failed");
  return inFile(yaml, options.file, () => {
    checkTaskFile(shape);
    const parts = taskParts(shape);
    checkTaskRules(shape, parts);
    return {
      name: shape.name,
      mode: taskKeys.keys.mode.read(shape["task-mode"]),
      shape,
      sourceIds: parts.map(({ sourceId }) => sourceId),
      warnings: taskWarnings(shape),
    };
  });
}

/**
 * One subtask per source. Throws 20031 for a source that is not known, 20011 where a start point is needed and missing.
 * `decrypt` gives passwords in clear; `readFile` reads TLS paths of the target.
 */
export function makeSubtasks(
  task: Task,
  sources: ReadonlyMap<string, SourceConfig>,
  options: { readonly decrypt?: (text: string) => string; readonly readFile?: FileReader } = {},
): SubtaskConfig[] {
  const decrypt = options.decrypt ?? ((text: string) => text);
  return taskParts(task.shape, options.readFile).map((part) => {
    const source = sources.get(part.sourceId);
    if (source === undefined) throw dmErrors.sourceNotDeployed([part.sourceId]);
    const meta = task.mode === "incremental" ? part.meta && { ...part.meta, binlogName: withoutFolder(part.meta.binlogName) } : null;
    if (meta !== null && meta.binlogName === "" && !(source.enableGtid && meta.binlogGtid !== ""))
      throw dmErrors.metaMissing([`mysql-instance: source ${source.sourceId}: `]);
    return withSource({ ...part, meta, to: dbConfigOf(part.to, decrypt) }, source, decrypt);
  });
}

export function withSource(task: TaskPart, source: SourceConfig, decrypt: (text: string) => string = (text) => text): SubtaskConfig {
  // A rule that both the task and its source have is listed once.
  const held = new Set(task.filters.map((rule) => JSON.stringify(rule)));
  return Object.freeze({
    ...task,
    caseSensitive: task.caseSensitive || source.caseSensitive,
    filters: [...task.filters, ...source.filters.filter((rule) => !held.has(JSON.stringify(rule)))],
    own: { caseSensitive: task.caseSensitive, filters: task.filters },
    sourceId: source.sourceId,
    flavor: source.flavor,
    serverId: source.serverId,
    enableGtid: source.enableGtid,
    useRelay: source.enableRelay,
    relayDir: source.relayDir,
    checker: source.checker,
    from: dbConfigOf(source.from, decrypt),
  });
}

/** Printing the file. */
export function taskToYaml(subtasks: readonly (TaskPart & Pick<SubtaskConfig, "own">)[], options: PrintOptions = {}): string {
  const shape = taskToShape(subtasks, options);
  // An instance's unset keys are printed with empty values.
  const instances = shape["mysql-instances"].map((instance) =>
    Object.fromEntries(Object.entries(instance).map(([key, value]) => [key, value ?? null])),
  );
  return stringify(
    { ...shape, "mysql-instances": instances },
    { singleQuote: true, lineWidth: 0, indentSeq: false, aliasDuplicateObjects: false },
  );
}

/** Blocks get numbered names; equal blocks are merged and unused ones dropped. Source settings are omitted. */
export function taskToShape(subtasks: readonly (TaskPart & Pick<SubtaskConfig, "own">)[], options: PrintOptions = {}): TaskShape {
  const parts = subtasks.map(({ own, ...subtask }) => ({ ...subtask, ...own })).sort((a, b) => (a.sourceId < b.sourceId ? -1 : 1));
  const [first] = parts;
  if (first === undefined) throw dmErrors.instancesMissing([]);
  const routes = numbered<RouteShape>("route");
  const filters = numbered<FilterShape>("filter");
  const lists = numbered<AllowListShape>("balist");
  const expressions = numbered<ExpressionShape>("expr-filter");
  const dumps = numbered<DumperShape>("dump");
  const loads = numbered<LoaderShape>("load");
  const syncs = numbered<SyncerShape>("sync");
  const validators = numbered<ValidatorShape>("validator");
  const instances = parts.map((part) => ({
    sourceId: part.sourceId,
    meta: part.meta,
    filterRules: filters.namesOf(part.filters.map((rule) => filterKeys.write(rule))),
    columnMappingRules: [],
    routeRules: routes.namesOf(part.routes.map((rule) => routeKeys.write(rule))),
    expressionFilters: expressions.namesOf(part.expressionFilters.map((rule) => expressionKeys.write(rule))),
    blackWhiteList: "",
    blockAllowList: lists.nameOf(allowListKeys.write(part.blockAllowList)),
    mydumperConfigName: dumps.nameOf(dumperToShape(part.dumper)),
    mydumper: undefined,
    mydumperThread: 0,
    loaderConfigName: loads.nameOf(loaderToShape(part.loader, part.name, part.mode)),
    loader: undefined,
    loaderThread: 0,
    syncerConfigName: syncs.nameOf(syncerToShape(part.syncer)),
    syncer: undefined,
    syncerThread: 0,
    validatorConfigName: validators.nameOf(validatorToShape(part.validator)),
  }));
  const shape = taskKeys.write({
    ...first,
    accept: first.accept,
    reverse: first.reverse,
    isSharding: undefined,
    throttle: first.throttle ?? null,
    target: endpointToShape(first.to, options),
    instances,
    onlineDdlScheme: "",
    routes: routes.blocks,
    filters: filters.blocks,
    columnMappings: {},
    expressionFilter: expressions.blocks,
    blackWhiteList: {},
    blockAllowList: lists.blocks,
    mydumpers: dumps.blocks,
    loaders: loads.blocks,
    syncers: syncs.blocks,
    validators: validators.blocks,
    removeMeta: false,
    experimental: first,
  });
  return options.mask === true ? maskSecrets(shape) : shape;
}

/** Each block once, under a name with a number. */
function numbered<T>(prefix: string) {
  const blocks: Record<string, T> = {};
  const names = new Map<string, string>();
  const nameOf = (block: T, copy = 0): string => {
    const key = `${copy} ${JSON.stringify(block)}`;
    const known = names.get(key);
    if (known !== undefined) return known;
    const name = `${prefix}-${String(names.size + 1).padStart(2, "0")}`;
    names.set(key, name);
    blocks[name] = block;
    return name;
  };
  /** An instance may have equal rules under two names, and may not have one name twice. */
  const namesOf = (rules: readonly T[]): string[] => {
    const names: string[] = [];
    for (const rule of rules) {
      let copy = 0;
      while (names.includes(nameOf(rule, copy))) copy++;
      names.push(nameOf(rule, copy));
    }
    return names;
  };
  return { blocks, nameOf, namesOf };
}
