/** The configuration files of one node, as they are on its host. */
import { posix } from "node:path";
import { dcrIniOf } from "../config/dcr-ini.ts";
import { dmIniOf } from "../database/dm-ini.ts";
import { errors } from "../errors.ts";
import { type FileContent, iniOf } from "./ini-file.ts";

export interface NodeFiles {
  readonly seqno: number;
  readonly dcr: FileContent;
  readonly asmMal: FileContent;
  /** Null on a node without a dmserver. */
  readonly database: DatabaseFiles | null;
  readonly monitors: readonly FileContent[];
}

export interface DatabaseFiles {
  readonly dm: FileContent;
  readonly mal: FileContent;
  /** Null unless ARCH_INI is 1. */
  readonly archive: FileContent | null;
}

/** Null if there is no such file. */
export type FileReader = (path: string) => Promise<FileContent | null>;

export async function readNodeFiles(read: FileReader, paths: { readonly dcrIni: string; readonly dmIni?: string }): Promise<NodeFiles> {
  const dcr = await required(read, paths.dcrIni);
  const ini = iniOf(dcr);
  const monitors: FileContent[] = [];
  for (const name of ["dmcssm.ini", "cssm/dmcssm.ini"]) {
    const file = await read(posix.join(posix.dirname(dcr.path), name));
    if (file !== null) monitors.push(file);
  }
  return {
    seqno: dcrIniOf(ini).seqno,
    dcr,
    asmMal: await required(read, ini.top.path("DMDCR_MAL_PATH")),
    database: paths.dmIni === undefined ? null : await readDatabaseFiles(read, paths.dmIni),
    monitors,
  };
}

async function readDatabaseFiles(read: FileReader, path: string): Promise<DatabaseFiles> {
  const dm = await required(read, path);
  const { configPath, values } = dmIniOf(iniOf(dm));
  return {
    dm,
    mal: await required(read, posix.join(configPath, "dmmal.ini")),
    archive: values.ARCH_INI === 1 ? await required(read, posix.join(configPath, "dmarch.ini")) : null,
  };
}

async function required(read: FileReader, path: string): Promise<FileContent> {
  const file = await read(path);
  if (file === null) throw errors.notFound(path);
  return file;
}
