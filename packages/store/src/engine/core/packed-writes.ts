import { copyBytes } from "@skein/base";
import type { Batch, EngineWrite, Family, PackedWrites, WriteSpan } from "../engine.ts";

export type KeyWrites = Exclude<Batch[number], { readonly kind: "deleteRange" }>;

const noBytes = new Uint8Array(0);

/** To be pointed at one write after another. */
export function emptySpan(family: Family = "default", bytes: Uint8Array = noBytes): WriteSpan {
  return { family, isPut: false, bytes, keyAt: 0, keyEnd: 0, valueAt: 0, valueEnd: 0 };
}

/** The writes of a batch as one sequence of spans. */
export function joined(batch: readonly KeyWrites[]): PackedWrites {
  let at = 0;
  const next = () => {
    for (let write = batch[at]; write !== undefined; write = batch[at]) {
      const span = write.kind === "packed" ? write.next() : spanOfWrite(write);
      if (write.kind !== "packed" || span === null) at++;
      if (span !== null) return span;
    }
    return null;
  };
  return { kind: "packed", next };
}

function spanOfWrite(write: Extract<EngineWrite, KeyWrites>): WriteSpan {
  const { family, key } = write;
  const bytes = write.kind === "put" ? Buffer.concat([key, write.value]) : key;
  return { family, isPut: write.kind === "put", bytes, keyAt: 0, keyEnd: key.length, valueAt: key.length, valueEnd: bytes.length };
}

/** The same batch with an object for each write. */
export function unpacked(batch: Batch): EngineWrite[] {
  const writes: EngineWrite[] = [];
  for (const write of batch) {
    if (write.kind !== "packed") writes.push(write);
    else for (let span = write.next(); span !== null; span = write.next()) writes.push(writeOf(span));
  }
  return writes;
}

function writeOf({ family, isPut, bytes, keyAt, keyEnd, valueAt, valueEnd }: WriteSpan): EngineWrite {
  const key = copyBytes(bytes, keyAt, keyEnd);
  return isPut ? { kind: "put", family, key, value: copyBytes(bytes, valueAt, valueEnd) } : { kind: "delete", family, key };
}
