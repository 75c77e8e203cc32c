/** A transaction's uncommitted writes. The last write to a key wins. */
import { compareBytes, copyBytes, isInRange, keyText } from "@skein/base";

export interface BufferedWrite {
  readonly key: Uint8Array;
  /** Null for a delete. */
  readonly value: Uint8Array | null;
  /** The first write to the key was an insert, so the key must not exist at commit time. */
  readonly isInsert: boolean;
  /** An insert hit the transaction's own write, so it cannot commit. */
  readonly isRefused: boolean;
}

export interface BufferLimits {
  readonly keysMax: number;
  readonly bytesMax: number;
  readonly entryBytesMax: number;
}

export const defaultLimits: BufferLimits = { keysMax: 300_000, bytesMax: 100 * 1024 * 1024, entryBytesMax: 6 * 1024 * 1024 };

export type Excess = { readonly what: string; readonly size: number; readonly sizeMax: number };

export class MemoryBuffer {
  private readonly limits: BufferLimits;
  private readonly writes = new Map<string, BufferedWrite>();
  /** Reset to null when a key is added. */
  private order: readonly BufferedWrite[] | null = [];
  private bytes = 0;

  constructor(limits: BufferLimits = defaultLimits) {
    this.limits = limits;
  }

  get size(): number {
    return this.writes.size;
  }

  get sizeBytes(): number {
    return this.bytes;
  }

  get(key: Uint8Array): BufferedWrite | undefined {
    return this.writes.get(keyText(key));
  }

  /** Null on success, otherwise the limit that would be exceeded. */
  put(key: Uint8Array, value: Uint8Array | null, isInsert: boolean): Excess | null {
    const name = keyText(key);
    const old = this.writes.get(name);
    const entryBytes = key.length + (value?.length ?? 0);
    const bytes = this.bytes + entryBytes - (old === undefined ? 0 : old.key.length + (old.value?.length ?? 0));
    const { keysMax, bytesMax, entryBytesMax } = this.limits;
    if (entryBytes > entryBytesMax) return { what: "an entry in bytes", size: entryBytes, sizeMax: entryBytesMax };
    if (bytes > bytesMax) return { what: "a transaction in bytes", size: bytes, sizeMax: bytesMax };
    if (old === undefined && this.writes.size >= keysMax)
      return { what: "a transaction in keys", size: this.writes.size + 1, sizeMax: keysMax };
    // Copied, because the caller may reuse its buffers before the commit. Small Buffers come from a pool, which saves an allocation.
    this.writes.set(name, {
      key: old?.key ?? copyBytes(key),
      value: value === null ? null : Buffer.from(value),
      isInsert: old?.isInsert ?? isInsert,
      isRefused: old !== undefined && (old.isRefused || (isInsert && old.value !== null)),
    });
    this.bytes = bytes;
    this.order = null;
    return null;
  }

  /** In key order. */
  sorted(): readonly BufferedWrite[] {
    this.order ??= [...this.writes.values()].sort((a, b) => compareBytes(a.key, b.key));
    return this.order;
  }

  /** In ascending or descending key order. */
  range(start: Uint8Array, end: Uint8Array, reverse: boolean): readonly BufferedWrite[] {
    const found = this.sorted().filter(({ key }) => isInRange(key, start, end));
    return reverse ? found.reverse() : found;
  }
}
