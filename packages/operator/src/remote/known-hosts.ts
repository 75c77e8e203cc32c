/** Trusts a host's key on first use. The file has OpenSSH's format, so both SSH clients share it. */
import { dirname } from "node:path";
import { type CodedError, Semaphore, type World } from "@skein/base";
import { hostErrors } from "../errors/host-errors.ts";
import type { Login } from "./connection.ts";
import { quote } from "./quote.ts";

type Endpoint = Pick<Login, "host" | "port">;

export interface KnownHosts {
  /** A host has keys of several types, and must be asked for one that is recorded. */
  typesOf(endpoint: Endpoint): Promise<string[]>;
  /** Records the key of a new host; throws if a known host has another key. */
  verify(endpoint: Endpoint, key: Buffer): Promise<void>;
}

/** Without a file, every key is accepted and nothing is recorded. */
export function openKnownHosts(world: World, file: string | undefined): KnownHosts {
  const writer = new Semaphore(1);
  const read = async (endpoint: Endpoint) => {
    const text =
      file === undefined || (await world.disk.stat(file)) === null ? "" : Buffer.from(await world.disk.readFile(file)).toString();
    const lines = text.split(/\r?\n/).filter((line) => line !== "");
    return { lines, known: lines.map((line) => line.split(/\s+/)).filter(([names]) => names?.split(",").includes(nameOf(endpoint))) };
  };
  return {
    typesOf: async (endpoint) => (await read(endpoint)).known.map(([, type = ""]) => type),
    verify: async (endpoint, key) => {
      if (file === undefined) return;
      using _turn = await writer.acquire();
      const { lines, known } = await read(endpoint);
      const [name, encoded] = [nameOf(endpoint), key.toString("base64")];
      if (known.some((fields) => fields[2] === encoded)) return;
      if (known.length > 0) throw hostKeyChanged(endpoint, file);
      const type = key.toString("latin1", 4, 4 + key.readUInt32BE(0));
      await world.disk.makeFolder(dirname(file));
      await world.disk.writeFileAtomic(file, [...lines, `${name} ${type} ${encoded}\n`].join("\n"));
    },
  };
}

export function hostKeyChanged(endpoint: Endpoint, file: string): CodedError {
  const name = nameOf(endpoint);
  return hostErrors
    .hostKeyChanged([name])
    .with({ workaround: `If the host was reinstalled, remove its old key: ssh-keygen -R ${quote(name)} -f ${quote(file)}` });
}

export function nameOf({ host, port }: Endpoint): string {
  return (port === 22 ? host : `[${host}]:${port}`).toLowerCase();
}
