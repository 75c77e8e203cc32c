import { scryptSync, timingSafeEqual } from "node:crypto";
import type { Random, Secret } from "@skein/base";

export interface PasswordHash {
  readonly salt: string;
  readonly hash: string;
}

export function hashPassword(password: Secret, random: Random): PasswordHash {
  const salt = Buffer.from(random.bytes(16)).toString("hex");
  return { salt, hash: derive(password, salt).toString("hex") };
}

export function matchesPassword({ salt, hash }: PasswordHash, password: Secret): boolean {
  return timingSafeEqual(derive(password, salt), Buffer.from(hash, "hex"));
}

function derive(password: Secret, salt: string): Buffer {
  return scryptSync(password.reveal(), salt, 32);
}
