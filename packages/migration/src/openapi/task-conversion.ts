/**
 * Converts between OpenAPI tasks and task.yaml. Settings that the OpenAPI cannot express travel in `task_config_file`, which is the base
 * for changes.
 */

import { checkShape, isCodedError } from "@skein/base";
import type { Keys } from "../config/keys.ts";
import { readShape } from "../config/read-shape.ts";
import { type DatabaseShape, databaseKeys, type FilterShape } from "../config/rule-keys.ts";
import { hidden, maskSecrets } from "../config/secrets.ts";
import { type InstanceShape, instanceKeys, metaKeys, type TaskShape, taskKeys } from "../config/task-keys.ts";
import { taskParts } from "../config/task-parts.ts";
import { taskToShape, taskToYaml } from "../config/task-yaml.ts";
import { dumperKeys, loaderKeys, syncerKeys } from "../config/unit-keys.ts";
import { loaderOf } from "../config/units.ts";
import { changeKeys, showKeys } from "./api-keys.ts";
import type { ApiTask } from "./api-task.ts";
import { shownSecurity, withKeptSecrets, withoutSecrets, withSecurity } from "./security-conversion.ts";
import { apiFilterOf, changeRules, checkRuleSources, rulesOf } from "./table-rules.ts";

/** Builds task.yaml from a request. `stored` supplies masked secrets and everything that the OpenAPI does not expose. */
export function taskYaml(task: ApiTask, stored?: string): string {
  const present = stored === undefined ? null : normalShape(stored);
  const ground = task.task_config_file === undefined ? present : normalShape(task.task_config_file);
  const target_config = present === null ? task.target_config : withKeptSecrets(task.target_config, fieldsOf(present).target_config);
  return taskToYaml(taskParts(changed(ground, { ...task, target_config })));
}

/** Converts task.yaml to the OpenAPI form, including secrets. Throws 20003 if the text is not a task. */
export function taskFromYaml(yaml: string): ApiTask {
  const shape = normalShape(yaml);
  const task = fieldsOf(shape);
  // The task that these fields alone would produce, ignoring secrets.
  const open = (each: TaskShape) => {
    const target = { ...(each["target-database"] as DatabaseShape), password: hidden, security: undefined };
    return taskToYaml(taskParts({ ...each, "target-database": target }));
  };
  const whole = open(shape);
  return whole === open(changed(null, task)) ? task : { ...task, task_config_file: whole };
}

const partsOf = (yaml: string) => taskParts(readShape(taskKeys.schema, yaml, "task.yaml", "decode task config failed"));

/** Blocks have numbered names, each instance refers to one of each kind, and none is unused. */
function normalShape(yaml: string): TaskShape {
  const parts = partsOf(yaml);
  const shape = taskToShape(parts);
  const mode = taskKeys.keys.mode.read(shape["task-mode"]);
  // A derived folder is not stored, or it would stop tracking the one it derives from.
  const loaders = Object.entries(shape.loaders).map(([name, block]) => {
    const unset = { ...block, "sorting-dir-physical": "" };
    const isUsual = loaderOf(unset, shape.name, mode, "").physical.sortingDir === block["sorting-dir-physical"];
    return [name, isUsual ? unset : block];
  });
  return { ...shape, loaders: Object.fromEntries(loaders) as TaskShape["loaders"] };
}

function fieldsOf(shape: TaskShape): ApiTask {
  const task: Record<string, unknown> = {};
  const target: Record<string, unknown> = {};
  const [first] = shape["mysql-instances"];
  showKeys(taskKeys.keys, shape, task);
  showKeys(databaseKeys.keys, shape["target-database"] ?? {}, target);
  showKeys(dumperKeys.keys, shape.mydumpers[first?.["mydumper-config-name"] ?? ""] ?? {}, task);
  showKeys(loaderKeys.keys, shape.loaders[first?.["loader-config-name"] ?? ""] ?? {}, task);
  showKeys(syncerKeys.keys, shape.syncers[first?.["syncer-config-name"] ?? ""] ?? {}, task);
  const shown = shape["mysql-instances"].map((instance) => rulesOf(shape, instance));
  const filters = [...new Set(shown.flatMap((each) => [...each.filters]))].map((name) => [
    name,
    apiFilterOf(shape.filters[name] as FilterShape),
  ]);
  const sources = shape["mysql-instances"].map(({ "source-id": source_name, meta }) => {
    const source: Record<string, unknown> = { source_name };
    if (meta !== undefined) showKeys(metaKeys.keys, meta, source);
    return source;
  });
  return {
    ...(task as unknown as ApiTask),
    target_config: { ...(target as unknown as ApiTask["target_config"]), security: shownSecurity(shape["target-database"]?.security) },
    ...(filters.length === 0 ? {} : { binlog_filter_rule: Object.fromEntries(filters) }),
    table_migrate_rule: shown.flatMap(({ rules }) => rules),
    source_config: { ...(task["source_config"] as object), source_conf: sources as unknown as ApiTask["source_config"]["source_conf"] },
  };
}

/** Applies the client's changes to `ground`, or builds a new task if there is none. */
function changed(ground: TaskShape | null, task: ApiTask): TaskShape {
  const seen = ground === null ? null : fieldsOf(ground);
  const shape =
    ground ??
    checkShape(taskKeys.schema, { "target-database": {}, mydumpers: { new: {} }, loaders: { new: {} }, syncers: { new: {} } }, "task");
  // A client may take a source out of the task and leave its rules behind.
  checkRuleSources(task, seen?.source_config.source_conf ?? []);
  const [first] = shape["mysql-instances"];
  const instances = task.source_config.source_conf.map((source): InstanceShape => {
    const name = source.source_name;
    const present = shape["mysql-instances"].find((each) => each["source-id"] === name);
    const instance = present ?? newInstance(name, first);
    const meta = changeKeys(
      metaKeys.keys,
      instance.meta ?? noMeta,
      source,
      seen?.source_config.source_conf.find((each) => each.source_name === name) ?? null,
    );
    const hasMeta = meta["binlog-name"] !== "" || meta["binlog-gtid"] !== "" || meta["binlog-pos"] !== 0;
    return changeRules(shape, { ...instance, meta: hasMeta ? meta : undefined }, task, present === undefined);
  });
  const each = <T extends object>(keys: Keys, blocks: Readonly<Record<string, T>>) =>
    Object.fromEntries(Object.entries(blocks).map(([name, block]) => [name, changeKeys(keys, block, task, seen)]));
  const target = changeKeys(databaseKeys.keys, shape["target-database"] as DatabaseShape, task.target_config, seen?.target_config ?? null);
  return {
    ...changeKeys(taskKeys.keys, shape, task, seen),
    "target-database": withSecurity(target, task.target_config.security),
    "mysql-instances": instances,
    mydumpers: each(dumperKeys.keys, shape.mydumpers),
    loaders: each(loaderKeys.keys, shape.loaders),
    syncers: each(syncerKeys.keys, shape.syncers),
  };
}

const noMeta = checkShape(metaKeys.schema, {}, "meta");

/** An added source inherits the settings of the task's first source. */
function newInstance(source: string, first: InstanceShape | undefined): InstanceShape {
  return checkShape(
    instanceKeys.schema,
    {
      "source-id": source,
      "mydumper-config-name": first?.["mydumper-config-name"] ?? "new",
      "loader-config-name": first?.["loader-config-name"] ?? "new",
      "syncer-config-name": first?.["syncer-config-name"] ?? "new",
      "validator-config-name": first?.["validator-config-name"] ?? "",
    },
    "mysql-instances",
  );
}

/** The form returned to clients. */
export function shownTask({ task_config_file: file, ...task }: ApiTask): ApiTask {
  const shown = { ...maskSecrets(task), target_config: withoutSecrets(task.target_config) };
  return file === undefined ? shown : { ...shown, task_config_file: shownFile(file) };
}

/** A template is stored unchecked, and the secrets of a file that cannot be read cannot be found. */
function shownFile(yaml: string): string {
  try {
    return taskToYaml(partsOf(yaml), { mask: true });
  } catch (error) {
    if (isCodedError(error)) return hidden;
    throw error;
  }
}
