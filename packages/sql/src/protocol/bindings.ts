import { type ConstantExpression, constant, nullType } from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import type { Settings } from "../context/settings.ts";
import { protocolErrors } from "./errors.ts";
import { byteString, type FieldReader } from "./fields.ts";
import { readParameter, stringParameter } from "./parameters.ts";

interface LongData {
  readonly values: Map<number, ByteString>;
  isComplete: boolean;
}

/** What a connection remembers between executions, by statement id: parameter types, and values that were sent ahead in pieces. */
export class Bindings {
  readonly #types = new Map<number, readonly number[]>();
  readonly #longData = new Map<number, LongData>();
  #longBytesLeft: number;

  constructor(longBytesMax: number) {
    this.#longBytesLeft = longBytesMax;
  }

  /** This command has no answer, so too much data is reported when the statement is executed. */
  addLongData(id: number, index: number, piece: Uint8Array): void {
    const data = this.#longData.get(id) ?? { values: new Map<number, ByteString>(), isComplete: true };
    this.#longData.set(id, data);
    data.isComplete &&= piece.length <= this.#longBytesLeft;
    if (!data.isComplete) return;
    this.#longBytesLeft -= piece.length;
    data.values.set(index, (data.values.get(index) ?? "") + byteString(piece));
  }

  read(id: number, count: number, reader: FieldReader, settings: Settings): ConstantExpression[] {
    if (count === 0) return [];
    const longData = this.#longData.get(id);
    this.dropLongData(id);
    const nullBits = reader.bytes(Math.ceil(count / 8));
    const hasTypes = reader.u8() === 1;
    if (hasTypes)
      this.#types.set(
        id,
        Array.from({ length: count }, () => reader.u16()),
      );
    const types = this.#types.get(id);
    if (types === undefined) throw protocolErrors.malformedPacket();
    if (longData?.isComplete === false) throw protocolErrors.packetTooLarge();
    return types.map((type, index) => {
      const sentAhead = longData?.values.get(index);
      if (sentAhead !== undefined) return stringParameter(sentAhead, type, settings);
      const isNull = ((nullBits[index >> 3] ?? 0) & (1 << (index % 8))) !== 0;
      return isNull ? constant(null, nullType) : readParameter(reader, type, settings);
    });
  }

  dropLongData(id: number): void {
    for (const value of this.#longData.get(id)?.values.values() ?? []) this.#longBytesLeft += value.length;
    this.#longData.delete(id);
  }

  forget(id: number): void {
    this.dropLongData(id);
    this.#types.delete(id);
  }
}
