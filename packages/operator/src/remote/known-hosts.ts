/** Trusts the host keys that the user knows, and other hosts' keys on first use. All files have OpenSSH's format. */
import { createHmac } from "node:crypto";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { type CodedError, Semaphore, type World } from "@skein/base";
import { hostErrors } from "../errors/host-errors.ts";
import type { Environment } from "../home/home.ts";
import type { Login } from "./connection.ts";
import { quote } from "./quote.ts";

type Endpoint = Pick<Login, "host" | "port">;

export interface KnownHosts {
  /** The keys that the host may show. The user's own files decide if they know it. */
  keysOf(endpoint: Endpoint): Promise<KnownKey[]>;
  /** Records the key of a new host; throws if a known host has another key. */
  verify(endpoint: Endpoint, key: Buffer): Promise<void>;
}

export interface KnownKey {
  readonly file: string;
  /** Such as `@revoked`; empty for a host's own key. */
  readonly marker: string;
  readonly type: string;
  readonly encoded: string;
}

/** OpenSSH's defaults. They are never written. */
export function userFilesOf(env: Environment): string[] {
  const folder = join(env["HOME"] || homedir(), ".ssh");
  return [join(folder, "known_hosts"), join(folder, "known_hosts2"), "/etc/ssh/ssh_known_hosts"];
}

/** New keys are recorded in `ownFile`, if there is one. */
export function openKnownHosts(world: World, env: Environment, ownFile: string | undefined): KnownHosts {
  const writer = new Semaphore(1);
  // Comments may be in any encoding.
  const textOf = async (file: string) => ((await world.disk.stat(file)) ? Buffer.from(await world.disk.readFile(file)).toString() : "");
  const read = async (endpoint: Endpoint) => {
    const keysIn = async (file: string) => keysFor(nameOf(endpoint), await textOf(file), file);
    const users = (await Promise.all(userFilesOf(env).map(keysIn))).flat();
    const own = ownFile === undefined ? [] : await keysIn(ownFile);
    const known = users.filter(({ marker }) => marker === "");
    return { own, known: known.length > 0 ? known : own, revoked: users.filter(({ marker }) => marker === "@revoked") };
  };
  return {
    keysOf: async (endpoint) => (await read(endpoint)).known,
    verify: async (endpoint, key) => {
      using _turn = await writer.acquire();
      const { own, known, revoked } = await read(endpoint);
      const encoded = key.toString("base64");
      const isSame = (each: KnownKey) => each.encoded === encoded;
      if (revoked.some(isSame)) throw hostKeyRevoked(endpoint);
      if (known[0] !== undefined && !known.some(isSame)) throw hostKeyChanged(endpoint, known[0].file);
      if (ownFile === undefined || own.length > 0) return;
      const type = key.toString("latin1", 4, 4 + key.readUInt32BE(0));
      await world.disk.makeFolder(dirname(ownFile));
      await world.disk.writeFileAtomic(
        ownFile,
        `${(await textOf(ownFile)).trimEnd()}\n${nameOf(endpoint)} ${type} ${encoded}\n`.trimStart(),
      );
    },
  };
}

export function keysFor(name: string, text: string, file: string): KnownKey[] {
  return text.split("\n").flatMap((line) => {
    const [, marker = "", names = "", type = "", encoded = ""] = /^\s*(?:(@\S+)\s+)?([^#\s]\S*)\s+(\S+)\s+(\S+)/.exec(line) ?? [];
    return isAmong(name, names) ? [{ file, marker, type, encoded }] : [];
  });
}

/** `names` is one hashed name, or a list of patterns with `*`, `?` and a leading `!` for an exception. */
function isAmong(name: string, names: string): boolean {
  const [, salt, hashed] = /^\|1\|(.+)\|(.+)$/.exec(names) ?? [];
  if (salt !== undefined) return createHmac("sha1", Buffer.from(salt, "base64")).update(name).digest("base64") === hashed;
  const matching = names.split(",").filter((pattern) => {
    const source = pattern.replace(/^!/, "").replaceAll(/\W/g, (sign) => ({ "*": ".*", "?": "." })[sign] ?? `\\${sign}`);
    return new RegExp(`^${source}$`, "i").test(name);
  });
  return matching.length > 0 && !matching.some((pattern) => pattern.startsWith("!"));
}

export function hostKeyChanged(endpoint: Endpoint, file: string): CodedError {
  const name = nameOf(endpoint);
  return hostErrors
    .hostKeyChanged([name])
    .with({ workaround: `If the host was reinstalled, remove its old key: ssh-keygen -R ${quote(name)} -f ${quote(file)}` });
}

export function hostKeyRevoked(endpoint: Endpoint): CodedError {
  return hostErrors
    .hostKeyChanged([nameOf(endpoint)])
    .with({ workaround: "Your known_hosts marks its key as @revoked. Give the host a new key." });
}

export function nameOf({ host, port }: Endpoint): string {
  return (port === 22 ? host : `[${host}]:${port}`).toLowerCase();
}
