/** How passwords are stored and checked. The hash of the empty password is empty. */
import { createHash, scrypt, timingSafeEqual } from "node:crypto";
import { promisify } from "node:util";
import type { Random } from "@skein/base";

export const authPlugins = ["mysql_native_password", "caching_sha2_password"] as const;
export type AuthPlugin = (typeof authPlugins)[number];

export const hashFormats: Readonly<Record<AuthPlugin, RegExp>> = {
  mysql_native_password: /^(\*[\dA-Fa-f]{40})?$/,
  caching_sha2_password: /^(scrypt:[\da-f]{32}:[\da-f]{64})?$/,
};

const sha1 = (...parts: Uint8Array[]) => createHash("sha1").update(Buffer.concat(parts)).digest();
const sha256 = (...parts: Uint8Array[]) => createHash("sha256").update(Buffer.concat(parts)).digest();
const deriveKey = promisify<Uint8Array, string, number, Buffer>(scrypt);
const keyBytes = 32;

/** The mask repeats if it is shorter. */
export const xor = (bytes: Uint8Array, mask: Uint8Array): Uint8Array => bytes.map((byte, at) => byte ^ (mask[at % mask.length] ?? 0));

export async function hashPassword(plugin: AuthPlugin, password: Uint8Array, random: Random): Promise<string> {
  if (password.length === 0) return "";
  if (plugin === "mysql_native_password") return `*${sha1(sha1(password)).toString("hex").toUpperCase()}`;
  const salt = Buffer.from(random.bytes(16)).toString("hex");
  return `scrypt:${salt}:${(await deriveKey(password, salt, keyBytes)).toString("hex")}`;
}

export function isNativeProof(hash: string, nonce: Uint8Array, proof: Uint8Array): boolean {
  const stored = Buffer.from(hash.slice(1), "hex");
  return timingSafeEqual(sha1(xor(proof, sha1(nonce, stored))), stored);
}

export async function isSha2Password(hash: string, password: Uint8Array): Promise<boolean> {
  const [, salt = "", key = ""] = hash.split(":");
  return timingSafeEqual(await deriveKey(password, salt, keyBytes), Buffer.from(key, "hex"));
}

/** Lets later logins be checked without the password. It is unsalted, so it is kept only in memory. */
export const sha2Digest = (password: Uint8Array): Uint8Array => sha256(sha256(password));

export function isSha2Proof(digest: Uint8Array, nonce: Uint8Array, proof: Uint8Array): boolean {
  return timingSafeEqual(sha256(xor(proof, sha256(digest, nonce))), digest);
}
