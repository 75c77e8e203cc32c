/** What dm.ctl says: the database's identity and mode, and its files. */

export const modes = ["NORMAL", "PRIMARY", "STANDBY"] as const;
export type Mode = (typeof modes)[number];

export const dataSpaceNames = ["SYSTEM", "ROLL", "MAIN"] as const;
export const tablespaceIds = { SYSTEM: 0, ROLL: 1, RLOG: 2, MAIN: 4 } as const;
export const logSizeRange = { min: 64, max: 8192 } as const;
export const dbVersion = 0x7000c;

export interface ControlFile {
  readonly dbName: string;
  /** Tells this database's files from those of any other. */
  readonly dbMagic: number;
  readonly mode: Mode;
  readonly pageKb: number;
  readonly startCount: number;
  readonly startedAt: string;
  /** The MUST_SYNC parameters of the node that started the group, as `NAME:value`. */
  readonly syncedParameters: readonly string[];
  readonly tablespaces: readonly Tablespace[];
}

/** Each node's redo log is a tablespace named RLOG. */
export interface Tablespace {
  readonly name: keyof typeof tablespaceIds;
  readonly node: number;
  /** Local time, to the second. */
  readonly createdAt: string;
  readonly paths: readonly string[];
}

export function logSetsOf(control: ControlFile): Tablespace[] {
  return control.tablespaces.filter(({ name }) => name === "RLOG");
}

export function logSetOf(control: ControlFile, seqno: number): Tablespace | undefined {
  return logSetsOf(control).find(({ node }) => node === seqno);
}
