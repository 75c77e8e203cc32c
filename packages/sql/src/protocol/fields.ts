/** The protocol's integers and strings. Packets are built as ByteStrings, which is the form that values already have. */
import { ByteReader } from "@skein/base";
import type { Integer } from "@skein/expression";
import type { ByteString } from "@skein/mysql";

export const u8 = (value: number): ByteString => String.fromCharCode(value & 0xff);
export const u16 = (value: number): ByteString => String.fromCharCode(value & 0xff, (value >> 8) & 0xff);
const u24 = (value: number): ByteString => String.fromCharCode(value & 0xff, (value >> 8) & 0xff, (value >> 16) & 0xff);
export const u32 = (value: number): ByteString =>
  String.fromCharCode(value & 0xff, (value >> 8) & 0xff, (value >> 16) & 0xff, value >>> 24);

/** Negative values are written in two's complement. */
export function u64(value: Integer): ByteString {
  if (typeof value === "number") return u32(value) + u32(Math.floor(value / 2 ** 32));
  return u32(Number(value & 0xffff_ffffn)) + u32(Number(value >> 32n));
}

const scratch = Buffer.alloc(8);
export const f32 = (value: number): ByteString => scratch.toString("latin1", 0, scratch.writeFloatLE(value));
export const f64 = (value: number): ByteString => scratch.toString("latin1", 0, scratch.writeDoubleLE(value));

export function packedInteger(value: Integer): ByteString {
  if (typeof value === "bigint" || value < 0 || value >= 2 ** 24) return `\xfe${u64(value)}`;
  if (value < 0xfb) return u8(value);
  return value < 2 ** 16 ? `\xfc${u16(value)}` : `\xfd${u24(value)}`;
}

export const packedString = (bytes: ByteString): ByteString => packedInteger(bytes.length) + bytes;

export const byteString = (bytes: Uint8Array): ByteString => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");

export class FieldReader extends ByteReader {
  packedInteger(): number {
    const first = this.u8();
    if (first === 0xfc) return this.u16();
    if (first === 0xfd) return this.u24();
    return first === 0xfe ? Number(this.u64()) : first;
  }

  packedString(): ByteString {
    return byteString(this.bytes(this.packedInteger()));
  }

  /** Empty at the end of the packet: clients leave out trailing fields. */
  terminatedString(): ByteString {
    return this.left === 0 ? "" : byteString(this.untilZero());
  }
}
