/** Which mirror a home uses, and which root manifest it trusts. */
import { join } from "node:path";
import { type Disk, parseToml, stringifyToml, tiupHome, type World } from "@skein/base";
import { tiupErrors } from "../errors/tiup-errors.ts";
import { readIfPresent, writeText } from "../home/files.ts";
import { type Environment } from "../home/home.ts";
import { isRemote, withoutPassword } from "./core/address.ts";
import { type Manifest, parseEnvelope } from "./core/manifests.ts";
import { isSignedBy } from "./keys.ts";
import { fetchText, normalizeAddress } from "./source.ts";

const configFile = (home: string) => join(home, "tiup.toml");
const rootFile = (home: string) => join(home, "bin/root.json");

/** The manifests that were last verified. */
export const manifestFolder = (home: string): string => join(home, "manifests");

export async function configuredMirror(disk: Disk, home: string): Promise<string | null> {
  const { mirror } = parseToml((await readIfPresent(disk, configFile(home))) ?? "", configFile(home));
  return typeof mirror === "string" && mirror !== "" ? normalizeAddress(mirror) : null;
}

export async function mirrorAddress(disk: Disk, env: Environment): Promise<string> {
  const address = env.TIUP_MIRRORS ? normalizeAddress(env.TIUP_MIRRORS) : await configuredMirror(disk, tiupHome(env));
  if (address === null) throw tiupErrors.noMirror([]);
  return address;
}

export function parseRoot(text: string, file: string): Manifest<"root"> {
  const envelope = parseEnvelope("root", text, file);
  if (!isSignedBy(envelope, envelope.signed.roles.root)) throw tiupErrors.badSignature([file]);
  return envelope.signed;
}

/** A home that trusts nothing yet accepts the keys of a local folder, but never those of a server. */
export async function trustedRoot(world: World, home: string, address: string): Promise<Manifest<"root">> {
  for (const file of [join(manifestFolder(home), "root.json"), rootFile(home)]) {
    const text = await readIfPresent(world.disk, file);
    if (text !== null) return parseRoot(text, file);
  }
  if (isRemote(address)) throw tiupErrors.untrusted([withoutPassword(address)]);
  const text = await fetchText(world, address, "root.json");
  const root = parseRoot(text, "root.json");
  await writeText(world.disk, rootFile(home), text);
  return root;
}

export async function setMirror(disk: Disk, home: string, address: string, rootText: string): Promise<void> {
  parseRoot(rootText, "root.json");
  await writeText(disk, rootFile(home), rootText);
  await disk.remove(manifestFolder(home), { recursive: true });
  await writeText(disk, configFile(home), stringifyToml({ mirror: address }), withoutPassword(address) === address ? 0o644 : 0o600);
}

export async function forgetMirror(disk: Disk, home: string): Promise<void> {
  for (const path of [configFile(home), manifestFolder(home), rootFile(home)]) await disk.remove(path, { recursive: true });
}
