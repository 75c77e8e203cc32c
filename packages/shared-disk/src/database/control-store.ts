/** dm.ctl on disk. Besides the control data it holds the accounts that a new database starts with, which its text form leaves out. */
import type { Account } from "@skein/sql";
import { type AsmClient } from "../asm/asm-client.ts";
import { megabyte } from "../asm/core/catalog.ts";
import { readRecord, writeRecord } from "../dcr/checked-record.ts";
import type { BlockFile } from "../pages/files.ts";
import type { ControlFile } from "./control-file.ts";
import { databaseErrors } from "./errors.ts";
import { findFile, keepNewest, numberedFiles } from "./shared-files.ts";

export interface StoredControl extends ControlFile {
  readonly firstAccounts: readonly Account[];
}

/** An ASM file, or a file on the host, which has one copy. */
type Opener = { open(path: string): Promise<Omit<BlockFile, "path" | "copyCount"> & AsyncDisposable & { readonly copyCount?: number }> };

const place = { offset: 0, bytes: 128 * 1024 };

export async function readControl(files: Opener, path: string): Promise<StoredControl> {
  await using file = await files.open(path);
  for (let copy = 0; copy < (file.copyCount ?? 1); copy++) {
    const control = await readRecord<StoredControl>({ read: (offset, length) => file.read(offset, length, copy) }, place, path);
    if (control !== null) return control;
  }
  throw databaseErrors.badControlFile(path);
}

export async function writeControl(files: Opener, path: string, control: StoredControl): Promise<void> {
  await using file = await files.open(path);
  await writeRecord(file, place, control, path);
}

export async function createControl(files: AsmClient, path: string, control: StoredControl): Promise<void> {
  if ((await findFile(files, path)) === undefined) await files.call("create", { path, sizeBytes: 4 * megabyte });
  await writeControl(files, path, control);
}

/** Null if there is none that can be read. */
export async function newestBackup(files: AsmClient, folder: string): Promise<{ path: string; control: StoredControl } | null> {
  const path = (await numberedFiles(files, `${folder}/DM_`).catch(() => [])).at(-1);
  return path === undefined
    ? null
    : readControl(files, path).then(
        (control) => ({ path, control }),
        () => null,
      );
}

/** Writes `DM_YYYYMMDDhhmmss_ms.ctl` and removes the oldest copies. */
export async function backUpControl(
  files: AsmClient,
  control: StoredControl,
  { folder, localTime, countMax }: { readonly folder: string; readonly localTime: string; readonly countMax: number },
): Promise<void> {
  await createControl(files, `${folder}/DM_${localTime.replaceAll(/[-: ]/g, "").replace(".", "_")}.ctl`, control);
  await keepNewest(files, `${folder}/DM_`, countMax);
}
