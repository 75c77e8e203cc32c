/** Library functions that the pure decoders depend on. They throw if the output exceeds `bytesMax`. */
export interface BinlogTools {
  crc32(bytes: Uint8Array): number;
  zlib(bytes: Uint8Array, bytesMax: number): Buffer;
  rawDeflate(bytes: Uint8Array, bytesMax: number): Buffer;
}
