/** Checksums for code that cannot import from Node. They are pure functions, so they need no World. */
import { createHash } from "node:crypto";
// The client library must load on Node 18, where a named import of crc32 would fail.
import zlib from "node:zlib";

export type DigestAlgorithm = "md5" | "sha1" | "sha224" | "sha256" | "sha384" | "sha512";

export const hexDigest = (algorithm: DigestAlgorithm, bytes: Uint8Array): string => createHash(algorithm).update(bytes).digest("hex");
export const crc32 = (bytes: Uint8Array): number => zlib.crc32(bytes);
