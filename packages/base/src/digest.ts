/** Checksums for code that cannot import from Node. They are pure functions, so they need no World. */
import { hash } from "node:crypto";

export { crc32 } from "node:zlib";

export type DigestAlgorithm = "md5" | "sha1" | "sha224" | "sha256" | "sha384" | "sha512";

export const hexDigest = (algorithm: DigestAlgorithm, bytes: Uint8Array): string => hash(algorithm, bytes);
