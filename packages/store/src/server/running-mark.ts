/**
 * Recognises a folder that was copied while its store ran, or after a crash. Such a copy looks like the folder after a crash, but may lack
 * the store's last writes. So the file RUNNING, which only an orderly stop removes, records when the file system created a file that never
 * changes: a copy of that file is younger.
 */
import type { World } from "@skein/base";

const name = "RUNNING";

export interface RunningMark extends AsyncDisposable {
  /** Only for such a copy: records that it lacks nothing that the store still needs. Until then every start finds it out again. */
  readonly confirmCopy: (() => Promise<void>) | undefined;
}

/** Call with the folder locked, and dispose after the store's last acknowledgement. `trustsCopy`: the operator answers for the folder. */
export async function markRunning(
  { disk, log }: Pick<World, "disk" | "log">,
  { folder, lastingFile, trustsCopy }: { readonly folder: string; readonly lastingFile: string; readonly trustsCopy: boolean },
): Promise<RunningMark> {
  const path = `${folder}/${name}`;
  const own = `${(await disk.stat(lastingFile))?.createdMs ?? 0}\n`;
  const recorded = (await disk.stat(path)) === null ? null : new TextDecoder().decode(await disk.readFile(path, { limitBytes: 1024 }));
  let isInDoubt = recorded !== null && recorded !== own && !trustsCopy;
  if (isInDoubt)
    log.warn("the data folder was copied from a running or crashed store; its replicas count once they are known to be complete");
  else if (recorded !== own) await disk.writeFileAtomic(path, own);
  const confirmCopy = async (): Promise<void> => {
    await disk.writeFileAtomic(path, own);
    isInDoubt = false;
    log.info("all replicas in the copied data folder are complete");
  };
  return {
    confirmCopy: isInDoubt ? confirmCopy : undefined,
    async [Symbol.asyncDispose]() {
      if (!isInDoubt) await disk.remove(path);
    },
  };
}
