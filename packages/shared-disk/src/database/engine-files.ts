/** Opens the files that dm.ctl names, for the engine. */
import { assert, type World } from "@skein/base";
import { type AsmClient } from "../asm/asm-client.ts";
import type { AsmFile } from "../asm/asm-file.ts";
import type { LogFile } from "../pages/files.ts";
import { formatLog } from "../redo/log-ring.ts";
import { type ControlFile, logSetsOf, type Tablespace } from "./control-file.ts";

/** All pages are in MAIN. */
export function openDataFile(files: AsmClient, { tablespaces }: ControlFile): Promise<AsmFile> {
  const path = tablespaces.find(({ name }) => name === "MAIN")?.paths[0];
  assert(path !== undefined, "a control file names the MAIN tablespace");
  return files.open(path);
}

type OpenLog = AsmFile & LogFile;

async function openLog(files: AsmClient, path: string): Promise<OpenLog> {
  const file = await files.open(path);
  return Object.assign(file, { sizeBytes: await file.size() });
}

export async function formatLogSet(world: World, files: AsmClient, { paths }: Tablespace): Promise<void> {
  await using opened = new AsyncDisposableStack();
  await formatLog(world, await Promise.all(paths.map(async (path) => opened.use(await openLog(files, path)))));
}

/** The log files of the cluster's nodes, each opened once. Open files cannot be deleted. */
export class OpenLogs {
  readonly #files: AsmClient;
  readonly #open = new Map<number, Promise<OpenLog[]>>();

  constructor(files: AsmClient) {
    this.#files = files;
  }

  async of(control: ControlFile, seqnos: readonly number[]): Promise<Map<number, OpenLog[]>> {
    const logs = new Map<number, OpenLog[]>();
    for (const { node, paths } of logSetsOf(control).filter((each) => seqnos.includes(each.node))) {
      const opening = this.#open.get(node) ?? Promise.all(paths.map((path) => openLog(this.#files, path)));
      this.#open.set(node, opening);
      logs.set(node, await opening);
    }
    return logs;
  }

  async close(seqno: number): Promise<void> {
    const opening = this.#open.get(seqno);
    this.#open.delete(seqno);
    for (const file of (await opening) ?? []) await file.close();
  }
}
