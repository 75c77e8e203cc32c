import type { World } from "@skein/base";
import { formatLog } from "../../redo/log-ring.ts";
import { createDatabase } from "../create-database.ts";
import type { EngineOptions } from "../options.ts";
import { type Attachment, MemoryFile } from "./memory-file.ts";

export const pageBytes = 4096;

export function faultless({ random, clock }: World): Attachment {
  return { random, clock, diskClock: clock, delayMsMax: 0, isFenced: () => false, fails: () => false };
}

/** The files of a database, with two redo files for each node. */
export class MemoryDatabase {
  readonly data: MemoryFile;
  readonly logs: readonly (readonly MemoryFile[])[];

  constructor(nodeCount: number, logFileBytes: number, hasMirrors = false) {
    const file = (path: string, bytes: number) => new MemoryFile(path, bytes, hasMirrors ? new MemoryFile(path, bytes) : undefined);
    this.data = file("+DMDATA/main.dbf", 0);
    this.logs = Array.from({ length: nodeCount }, (_, seqno) => ["a", "b"].map((name) => file(`+DMLOG/${seqno}${name}.log`, logFileBytes)));
  }

  async create(world: World): Promise<void> {
    const { data, logs } = this.open(faultless(world));
    await createDatabase(world, data, pageBytes);
    for (const files of (await logs()).values()) await formatLog(world, files);
  }

  open(attachment: Attachment): Pick<EngineOptions, "data" | "logs"> {
    return {
      data: this.data.open(attachment),
      logs: async () => new Map(this.logs.map((files, seqno) => [seqno, files.map((file) => file.open(attachment))])),
    };
  }
}
