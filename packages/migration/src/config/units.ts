/** The blocks of a task's units: as files have them, and as the units take them. */

import { formatDuration, takeDuration, ValueRefusal } from "@skein/base";
import { parseSize } from "../copy/core/extra-args.ts";
import { dmErrors } from "../errors.ts";
import { isUrl, parseObjectUrl } from "./object-url.ts";
import { at } from "./place.ts";
import type { DumperConfig, LoaderConfig, SyncerConfig, TaskMode, ValidatorConfig } from "./subtask-config.ts";
import {
  type DumperShape,
  dumperKeys,
  type LoaderShape,
  loaderKeys,
  type SyncerShape,
  syncerKeys,
  type ValidatorShape,
  validatorKeys,
} from "./unit-keys.ts";

export function dumperOf(shape: DumperShape, where: string): DumperConfig {
  const dumper = dumperKeys.read(shape, where);
  return { ...dumper, chunkFilesizeBytes: at(`${where}.chunk-filesize`, () => chunkBytes(dumper.chunkFilesize)) };
}

function chunkBytes(text: string): number {
  const bytes = parseSize(text, 2 ** 20);
  if (bytes === null) throw dmErrors.chunkFilesize([text]);
  return bytes;
}

export const dumperToShape = (dumper: DumperConfig): DumperShape => dumperKeys.write(dumper);

/** The task's name is appended to the folder, unless an existing folder is named. */
export function loaderOf(shape: LoaderShape, task: string, mode: TaskMode, where: string): LoaderConfig {
  const { poolSize, dir: written, importMode, onDuplicateLogical, ...physical } = loaderKeys.read(shape, where);
  if (isUrl(written)) parseObjectUrl(written);
  const dir = isUrl(written) || keepsFolder(mode) || written.endsWith(`.${task}`) ? written : `${written}.${task}`;
  const sortingDir = physical.sortingDir || (isUrl(dir) ? `./sorting.${task}` : `${dir}.sorting`);
  return { poolSize, dir, importMode, onDuplicateLogical, physical: { ...physical, sortingDir } };
}

const keepsFolder = (mode: TaskMode) => mode === "load" || mode === "load&sync";

/** With `task`, the folder as the user wrote it; without, as it is used. */
export function loaderToShape(loader: LoaderConfig, task?: string, mode?: TaskMode): LoaderShape {
  const { physical, dir, ...rest } = loader;
  const isAdded = task !== undefined && mode !== undefined && !keepsFolder(mode) && !isUrl(dir) && dir.endsWith(`.${task}`);
  return loaderKeys.write({ ...rest, ...physical, dir: isAdded ? dir.slice(0, -task.length - 1) : dir });
}

/** `session` holds the target's session variables. */
export function syncerOf(shape: SyncerShape, session: Readonly<Record<string, string | number | boolean>>, where: string): SyncerConfig {
  const { checkpointFlushInterval, safeModeDuration: text, ...syncer } = syncerKeys.read(shape, where);
  const checkpointFlushIntervalMs = checkpointFlushInterval * 1_000;
  const safeModeDurationMs = text === "" ? 2 * checkpointFlushIntervalMs : at(`${where}.safe-mode-duration`, () => safeModeMs(text));
  if (syncer.safeMode && safeModeDurationMs === 0) throw dmErrors.safeModeConflict([]);
  const checksForeignKeys = ["1", "on", "true"].includes(String(session["foreign_key_checks"] ?? "").toLowerCase());
  if (checksForeignKeys && syncer.compact) throw dmErrors.foreignKeyConflict(["compact"]);
  if (checksForeignKeys && syncer.multipleRows) throw dmErrors.foreignKeyConflict(["multiple-rows"]);
  return { ...syncer, checkpointFlushIntervalMs, safeModeDurationMs };
}

function safeModeMs(text: string): number {
  try {
    return takeDuration({ value: text });
  } catch (error) {
    if (error instanceof ValueRefusal) throw dmErrors.safeModeDuration([text, error.message]);
    throw error;
  }
}

export function syncerToShape(syncer: SyncerConfig): SyncerShape {
  const { checkpointFlushIntervalMs, safeModeDurationMs: ms, compareRows = true, ...rest } = syncer;
  const safeModeDuration = ms % 1_000 === 0 ? `${ms / 1_000}s` : formatDuration(ms);
  return syncerKeys.write({ ...rest, compareRows, checkpointFlushInterval: checkpointFlushIntervalMs / 1_000, safeModeDuration });
}

export function validatorOf(shape: ValidatorShape, where: string): ValidatorConfig {
  const validator = validatorKeys.read(shape, where);
  if (validator.mode !== "none" && parseSize(validator.maxPendingRowSize, 1) === null)
    throw dmErrors.pendingSize([validator.maxPendingRowSize]);
  return validator;
}

export const validatorToShape = (validator: ValidatorConfig): ValidatorShape => validatorKeys.write(validator);
