/** JSON records in the meta key space. */
import { decodeUtf8, encodeUtf8, metaSpace, prefixRange } from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import type { PairOptions, Reader } from "../engine/storage.ts";

/** Keys of one folder sort by id. */
export const recordKey = (folder: string, id: number): ByteString => `${metaSpace}${folder}/${String(id).padStart(16, "0")}`;

export function encodeRecord(record: unknown): ByteString {
  return encodeUtf8(JSON.stringify(record, (_, value: unknown) => (typeof value === "bigint" ? { $bigint: String(value) } : value)));
}

export function decodeRecord(bytes: ByteString): unknown {
  return JSON.parse(decodeUtf8(bytes), (_, value: unknown) =>
    typeof value === "object" && value !== null && "$bigint" in value ? BigInt(String(value.$bigint)) : value,
  );
}

export async function readRecord<T>(reader: Reader, key: ByteString): Promise<T | undefined> {
  const bytes = await reader.get(key);
  return bytes === null ? undefined : (decodeRecord(bytes) as T);
}

/** Missing records are left out. */
export async function readRecords<T>(reader: Reader, keys: readonly ByteString[]): Promise<T[]> {
  return (await reader.getMany(keys)).flatMap((bytes) => (bytes === null ? [] : [decodeRecord(bytes) as T]));
}

export async function readFolder<T>(reader: Reader, folder: string, options?: PairOptions): Promise<T[]> {
  const records: T[] = [];
  for await (const pairs of reader.pairs(prefixRange(`${metaSpace}${folder}/`), options))
    for (const { value } of pairs) records.push(decodeRecord(value) as T);
  return records;
}
