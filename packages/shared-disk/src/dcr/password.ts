import { scryptSync, timingSafeEqual } from "node:crypto";
import { type Random, Secret } from "@skein/base";
import type { Tool } from "../config/tool.ts";
import { text } from "../text.ts";

export interface PasswordHash {
  readonly salt: string;
  readonly hash: string;
}

/** Runs `store` with the given password. Without one it generates one, which it prints once it is stored. */
export async function withPassword(tool: Tool, user: string, given: Secret, store: (password: Secret) => Promise<void>): Promise<void> {
  if (!given.isEmpty) return await store(given);
  const password = Secret.generate(tool.world.random);
  await store(password);
  const login = `${user}/${password.reveal()}`;
  tool.say(text(`Keep this login; it is shown only now: ${login}`, `请保存此登录信息，它只显示一次: ${login}`));
}

/** The password that `withPassword` has printed for `user`. */
export function shownPassword(output: string, user: string): Secret {
  return new Secret(new RegExp(`: ${user}/(\\w+)$`, "m").exec(output)?.[1] ?? "");
}

/** From `ASMSYS/password`, or from DM_PASSWORD after a bare `ASMSYS`. Null for another user, or without a password. */
export function asmsysPassword({ terminal }: Tool, login: string): Secret | null {
  const match = /^ASMSYS(?:\/(.*))?$/is.exec(login);
  const password = match && (match[1] ?? terminal.env["DM_PASSWORD"]);
  return password ? new Secret(password) : null;
}

export function hashPassword(password: Secret, random: Random): PasswordHash {
  const salt = Buffer.from(random.bytes(16)).toString("hex");
  return { salt, hash: passwordKey(password, salt) };
}

export function matchesPassword({ salt, hash }: PasswordHash, password: Secret): boolean {
  return timingSafeEqual(Buffer.from(passwordKey(password, salt)), Buffer.from(hash));
}

/** The stored hash, which is also the key that a monitor proves when it logs in. */
export function passwordKey(password: Secret, salt: string): string {
  return scryptSync(password.reveal(), salt, 32).toString("hex");
}
