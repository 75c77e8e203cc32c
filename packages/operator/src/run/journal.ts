/** An unfinished operation on disk: its plan, written once, and its position, written before each stage. */
import { join } from "node:path";
import type { Disk } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";
import type { Plan } from "../plan/plan.ts";

export interface Operation {
  /** As the user typed it. */
  readonly command: string;
  /** Equal for command lines that ask for the same change. */
  readonly identity: string;
  /** A meta.yaml with every instance that the plan mentions. */
  readonly metaText: string;
  readonly plan: Plan;
  readonly success: string;
}

/** In either direction, stages before `stage` are applied, those after it are not, and it may be partly applied. */
export interface Position {
  readonly direction: "forward" | "back";
  readonly stage: number;
  /** The jobs of that stage that have completed in this direction. */
  readonly done: readonly number[];
}

export interface Journal extends Operation {
  readonly position: Position;
}

export const beginning: Position = { direction: "forward", stage: -1, done: [] };

export const operationFile = "operation.json";
const positionFile = "operation-position.json";

/** Null if the cluster in `folder` has no unfinished operation. */
export async function readJournal(disk: Disk, folder: string): Promise<Journal | null> {
  if ((await disk.stat(join(folder, operationFile))) === null) return null;
  return {
    ...(await read<Operation>(disk, join(folder, operationFile))),
    position: await read<Position>(disk, join(folder, positionFile)),
  };
}

export async function beginJournal(disk: Disk, folder: string, operation: Operation, position = beginning): Promise<void> {
  await disk.makeFolder(folder);
  await savePosition(disk, folder, position);
  await write(disk, join(folder, operationFile), operation);
}

export function savePosition(disk: Disk, folder: string, position: Position): Promise<void> {
  return write(disk, join(folder, positionFile), position);
}

export async function endJournal(disk: Disk, folder: string): Promise<void> {
  await disk.remove(join(folder, operationFile));
  await disk.syncFolder(folder);
  await disk.remove(join(folder, positionFile));
}

async function read<T>(disk: Disk, file: string): Promise<T> {
  try {
    return JSON.parse(new TextDecoder().decode(await disk.readFile(file, { limitBytes: 256 * 2 ** 20 }))) as T;
  } catch (error) {
    throw operationErrors.readFailed([file], error);
  }
}

function write(disk: Disk, file: string, value: unknown): Promise<void> {
  return disk.writeFileAtomic(file, JSON.stringify(value)).catch((error: unknown) => {
    throw operationErrors.saveFailed([file], error);
  });
}
