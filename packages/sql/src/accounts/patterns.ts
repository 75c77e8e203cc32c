/** The patterns in accounts and grants. Hosts are matched by address: names are never looked up. */
import { call, compilePredicate, defaultEvalSettings, type EvalContext, encodeUtf8, stringLiteral } from "@skein/expression";
import type { Account, Accounts } from "./account.ts";

const evaluation: EvalContext = { ...defaultEvalSettings, parameters: [], warn: () => {} };

export function isLike(text: string, pattern: string): boolean {
  const operands = [text, pattern].map((each) => stringLiteral(encodeUtf8(each), "utf8mb4_bin"));
  return compilePredicate(call("like", operands))([], evaluation);
}

/** Of the user's accounts that match the address, the most specific. */
export function accountFor(accounts: Accounts, user: string, address: string): Account | undefined {
  const matching = [...accounts.values()].filter((account) => account.user === user && hostMatches(account.host, address));
  return matching.sort((a, b) => specificity(b.host) - specificity(a.host))[0];
}

/** Exact hosts rank above networks, and networks above patterns. Among patterns, a later wildcard wins. */
function specificity(host: string): number {
  const wildcardAt = host.search(/[%_]/);
  if (wildcardAt !== -1) return wildcardAt;
  const network = networkOf(host);
  return network === null ? Number.MAX_SAFE_INTEGER : network.mask;
}

/** The address of a client on the Unix socket. */
export const socketAddress = "localhost";

export const isLocalhost = (address: string): boolean => [socketAddress, "127.0.0.1", "::1"].includes(address);

function hostMatches(host: string, address: string): boolean {
  if (host === "localhost") return isLocalhost(address);
  const network = networkOf(host);
  if (network === null) return isLike(address, host);
  return address.includes(".") && ((ipv4(address) ^ network.base) & network.mask) === 0;
}

/** `192.0.2.0/24` or `192.0.2.0/255.255.255.0` */
function networkOf(host: string): { readonly base: number; readonly mask: number } | null {
  const [, base, mask] = /^((?:\d+\.){3}\d+)\/((?:\d+\.){3}\d+|[12]?\d|3[0-2])$/.exec(host) ?? [];
  if (base === undefined || mask === undefined) return null;
  return { base: ipv4(base), mask: mask.includes(".") ? ipv4(mask) : 2 ** 32 - 2 ** (32 - Number(mask)) };
}

const ipv4 = (text: string): number => text.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);

/** Such an account could never log in. */
export const isHostName = (host: string): boolean => host !== "localhost" && !host.includes(":") && /[a-z]/.test(host);

export function isWellFormedHost(host: string): boolean {
  if (host === "localhost") return true;
  if (/[%_:]/.test(host)) return /^[\da-f.:%_]+$/.test(host);
  return networkOf(host.includes("/") ? host : `${host}/32`) !== null && host.split(/[./]/).every((part) => Number(part) <= 255);
}
