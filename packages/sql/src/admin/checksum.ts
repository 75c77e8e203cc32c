/** ADMIN CHECKSUM TABLE: the XOR of the CRC-64 of every key and value of the rows and indexes. */

import { crc64 } from "@skein/base";
import { indexSpace, prefixRange, recordSpace } from "@skein/expression";
import type { Table } from "../catalog/table.ts";
import type { Reader } from "../engine/storage.ts";

export async function checksumTable(table: Table, reader: Reader): Promise<{ checksum: bigint; pairs: number; bytes: number }> {
  const indexes = table.indexes.filter(({ state }) => state === "public");
  const total = { checksum: 0n, pairs: 0, bytes: 0 };
  for (const space of [recordSpace(table.id), ...indexes.map(({ id }) => indexSpace(table.id, id))]) {
    for await (const pairs of reader.pairs(prefixRange(space))) {
      total.pairs += pairs.length;
      for (const { key, value } of pairs) {
        total.checksum ^= crc64(Buffer.from(key + value, "latin1"));
        total.bytes += key.length + value.length;
      }
    }
  }
  return total;
}
