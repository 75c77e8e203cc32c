/** Opens the files that dm.ctl names, for the engine. */
import { assert, type World } from "@skein/base";
import { type AsmClient } from "../asm/asm-client.ts";
import type { AsmFile } from "../asm/asm-file.ts";
import { asmErrors } from "../asm/errors.ts";
import { errors } from "../errors.ts";
import { pageErrors } from "../pages/errors.ts";
import type { LogFile } from "../pages/files.ts";
import { formatLog, LogRing } from "../redo/log-ring.ts";
import { type ControlFile, logSetOf, logSetsOf, type Tablespace } from "./control-file.ts";

/** All pages are in MAIN. */
export function openDataFile(files: AsmClient, { tablespaces }: ControlFile): Promise<AsmFile> {
  const path = tablespaces.find(({ name }) => name === "MAIN")?.paths[0];
  assert(path !== undefined, "a control file names the MAIN tablespace");
  return files.open(path);
}

const asLog = async (file: AsmFile): Promise<LogFile> => Object.assign(file, { sizeBytes: await file.size() });

export async function formatLogSet(world: World, files: AsmClient, logSet: Tablespace): Promise<void> {
  await using opened = new AsyncDisposableStack();
  await formatLog(world, await openLogSet(files, logSet, opened));
}

/** A node whose log holds commits, but is missing from `next` or has its files in another order. A recovery would not notice either. */
export async function abandonedLog(files: AsmClient, known: ControlFile, next: ControlFile): Promise<number | null> {
  for (const logSet of logSetsOf(known)) {
    const paths = logSetOf(next, logSet.node)?.paths;
    const isKept = paths !== undefined && logSet.paths.every((path, index) => [-1, index].includes(paths.indexOf(path)));
    if (!isKept && (await holdsRedo(files, logSet))) return logSet.node;
  }
  return null;
}

/** A log that cannot be read has nothing to lose. */
async function holdsRedo(files: AsmClient, logSet: Tablespace): Promise<boolean> {
  await using opened = new AsyncDisposableStack();
  try {
    const ring = await LogRing.open(logSet.node, await openLogSet(files, logSet, opened));
    return (await ring.replay(() => {})).position > ring.header.checkpoint;
  } catch (error) {
    if ([errors.notFound, asmErrors.noGroup, pageErrors.missingLog].some((kind) => kind.is(error))) return false;
    throw error;
  }
}

async function openLogSet(files: AsmClient, { paths }: Tablespace, opened: AsyncDisposableStack): Promise<LogFile[]> {
  const logs: LogFile[] = [];
  for (const path of paths) logs.push(await asLog(opened.use(await files.open(path))));
  return logs;
}

/** Log files, each opened once. Open files cannot be deleted. */
export class OpenLogs {
  readonly #files: AsmClient;
  readonly #open = new Map<string, Promise<AsmFile>>();

  constructor(files: AsmClient) {
    this.#files = files;
  }

  /** With the sizes that they have now. */
  open({ paths }: Pick<Tablespace, "paths">): Promise<LogFile[]> {
    return Promise.all(
      paths.map(async (path) => {
        const opening = this.#open.get(path) ?? this.#files.open(path);
        this.#open.set(path, opening);
        return asLog(
          await opening.catch((error: unknown) => Promise.reject(errors.notFound.is(error) ? pageErrors.lostLogFile(path) : error)),
        );
      }),
    );
  }

  async keepOnly(logSets: readonly Tablespace[]): Promise<void> {
    for (const [path, opening] of this.#open) {
      if (logSets.some(({ paths }) => paths.includes(path))) continue;
      this.#open.delete(path);
      await (await opening).close();
    }
  }
}
