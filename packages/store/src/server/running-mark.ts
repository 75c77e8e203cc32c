/**
 * Recognises a folder that was copied while its store ran, or after a crash. Such a copy looks like the folder after a crash, but may lack
 * the store's last writes. The file RUNNING is there unless the store stopped in order, and two things give a copy away:
 *
 * - RUNNING records when the file system created a file that never changes. A copy of that file is younger.
 * - `rsync -a` over the old folder keeps that file, but leaves files of the log that were created after their last change.
 */
import type { Disk, World } from "@skein/base";

const name = "RUNNING";
/** The times of a new file may be a few ticks of the kernel's clock apart. */
const fileClockMs = 20;

export interface RunningMarkOptions {
  readonly folder: string;
  readonly lastingFile: string;
  readonly logFolder: string;
  /** The operator answers for the folder. */
  readonly trustsCopy: boolean;
}

export interface RunningMark extends AsyncDisposable {
  /** Only for such a copy: records that it lacks nothing that the store still needs. Until then every start takes it for a copy. */
  readonly confirmCopy: (() => Promise<void>) | undefined;
}

/** Call with the folder locked, and dispose after the store's last acknowledgement. */
export async function markRunning({ disk, log }: Pick<World, "disk" | "log">, options: RunningMarkOptions): Promise<RunningMark> {
  const path = `${options.folder}/${name}`;
  const own = `${(await disk.stat(options.lastingFile))?.createdMs ?? 0}\n`;
  let isInDoubt = !options.trustsCopy && (await isCopy(disk, path, own, options.logFolder));
  if (isInDoubt)
    log.warn("the data folder was copied from a running or crashed store; its replicas count once they are known to be complete");
  await disk.writeFileAtomic(path, isInDoubt ? "copy\n" : own);
  const confirmCopy = async (): Promise<void> => {
    await disk.writeFileAtomic(path, own);
    isInDoubt = false;
    log.info("each replica found in the copied data folder has been confirmed or discarded");
  };
  return {
    confirmCopy: isInDoubt ? confirmCopy : undefined,
    async [Symbol.asyncDispose]() {
      if (!isInDoubt) await disk.remove(path);
    },
  };
}

async function isCopy(disk: Disk, path: string, own: string, logFolder: string): Promise<boolean> {
  const mark = await disk.stat(path);
  if (mark === null) return false;
  if (new TextDecoder().decode(await disk.readFile(path, { limitBytes: 1024 })) !== own) return true;
  for (const file of (await disk.stat(logFolder)) === null ? [] : await disk.list(logFolder)) {
    const { createdMs = 0, modifiedMs = 0 } = (await disk.stat(`${logFolder}/${file}`)) ?? {};
    // One that was put there before the store's last start has been judged then.
    if (createdMs > Math.max(modifiedMs, mark.modifiedMs) + fileClockMs) return true;
  }
  return false;
}
