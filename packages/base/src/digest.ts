/** Checksums for code that cannot import from Node. They are pure functions, so they need no World. */
import { createHash } from "node:crypto";
import { crc32 as zlibCrc32 } from "node:zlib";

export type DigestAlgorithm = "md5" | "sha1" | "sha224" | "sha256" | "sha384" | "sha512";

export const hexDigest = (algorithm: DigestAlgorithm, bytes: Uint8Array): string => createHash(algorithm).update(bytes).digest("hex");
export const crc32 = (bytes: Uint8Array): number => zlibCrc32(bytes);
