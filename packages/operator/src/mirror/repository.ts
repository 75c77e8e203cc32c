/** A mirror as its users see it: everything that comes out is verified against the trusted root. */
import { join } from "node:path";
import { tiupHome, type World } from "@skein/base";
import { tiupErrors } from "../errors/tiup-errors.ts";
import { checkName, checksumOf, exists, readIfPresent, sha256Of, writeText, writeVerified } from "../home/files.ts";
import { type Environment } from "../home/home.ts";
import { selectVersion } from "../home/version.ts";
import { withoutPassword } from "./core/address.ts";
import {
  anyPlatform,
  currentFile,
  type Kind,
  lookUp,
  type Manifest,
  packageName,
  parseEnvelope,
  type Release,
  releasesOf,
  type Signers,
} from "./core/manifests.ts";
import { isSignedBy } from "./keys.ts";
import { fetchChunks, fetchText } from "./source.ts";
import { manifestFolder, mirrorAddress, parseRoot, trustedRoot } from "./trust.ts";

export type { Release };

export const localPlatform = `${process.platform}/${process.arch === "x64" ? "amd64" : process.arch}`;

export interface Component {
  readonly name: string;
  readonly description: string;
  readonly owner: string;
  readonly hidden: boolean;
  readonly standalone: boolean;
  /** Oldest first. */
  readonly releases: readonly Release[];
}

export interface Repository {
  readonly address: string;
  /** Of the components, sorted. */
  readonly names: readonly string[];
  component(name: string): Promise<Component>;
  /** `version` is exact, `nightly`, or "" for the newest stable one. Downloads no package. */
  resolve(component: string, version: string, platform: string): Promise<Release>;
  /** Returns the path of the verified package in `folder`. An intact copy there is reused. */
  download(release: Release, folder: string, signal?: AbortSignal): Promise<string>;
}

/** The mirror of this home. */
export async function openRepository(world: World, env: Environment, signal?: AbortSignal): Promise<Repository> {
  const home = tiupHome(env);
  const address = await mirrorAddress(world.disk, env);
  return open({ world, address, seenFolder: manifestFolder(home), signal }, await trustedRoot(world, home, address));
}

/** Another mirror, verified against its own root. */
export async function openFolder(world: World, folder: string): Promise<Repository> {
  const root = parseRoot(await fetchText(world, folder, "root.json"), join(folder, "root.json"));
  return open({ world, address: folder, seenFolder: null, signal: undefined }, root);
}

interface Reader {
  readonly world: World;
  readonly address: string;
  /** Where verified manifests are kept, so that a mirror that goes back in time is noticed. */
  readonly seenFolder: string | null;
  readonly signal: AbortSignal | undefined;
}

async function open(reader: Reader, trusted: Manifest<"root">): Promise<Repository> {
  const { world, address } = reader;
  const { roles } = await newestRoot(reader, trusted);
  const timestamp = await load(reader, "timestamp", roles.timestamp, { file: "timestamp.json" });
  const snapshot = await load(reader, "snapshot", roles.snapshot, {
    file: "snapshot.json",
    sha256: timestamp.meta["/snapshot.json"].hashes.sha256,
  });
  const index = await load(reader, "index", roles.index, currentFile(snapshot, "index"));

  const loadComponent = async (name: string): Promise<Component> => {
    const listed = lookUp(index.components, checkName("component name", name));
    if (listed === undefined || listed.yanked === true) throw tiupErrors.unknownComponent([name, withoutPassword(address)]);
    const owner = lookUp(index.owners, listed.owner);
    if (owner === undefined) throw tiupErrors.damaged(["index.json", `it lacks the owner of ${name}`]);
    const manifest = await load(reader, "component", owner, { ...currentFile(snapshot, name), id: name });
    const { hidden = false, standalone = false } = listed;
    return { name, description: manifest.description, owner: listed.owner, hidden, standalone, releases: releasesOf(manifest) };
  };
  const loaded = new Map<string, Promise<Component>>();
  const component = (name: string) => {
    const loading = loaded.get(name) ?? loadComponent(name);
    loaded.set(name, loading);
    return loading;
  };
  return {
    address,
    names: Object.keys(index.components)
      .filter((name) => index.components[name]?.yanked !== true)
      .sort(),
    component,
    resolve: async (name, version, platform) => selectRelease(await component(name), version, platform),
    download: async (release, folder, signal) => {
      const path = join(folder, packageName(release));
      const isIntact = (await exists(world.disk, path)) && (await checksumOf(world.disk, path)).sha256 === release.sha256;
      if (!isIntact) await writeVerified(world, path, fetchChunks(world, address, release.url, signal), release);
      return path;
    },
  };
}

function selectRelease({ name, releases }: Component, wanted: string, platform: string): Release {
  const usable = [platform, anyPlatform].flatMap((each) => releases.filter((release) => release.platform === each));
  const versions = usable.map((release) => release.version);
  const version = selectVersion(versions, wanted);
  const found = usable.find((release) => release.version === version);
  if (found === undefined) throw tiupErrors.unknownVersion([wanted || "latest", platform, name, versions.slice(-5).join(", ") || "none"]);
  return found;
}

/**
 * Follows key rotations: each root is signed by the keys of the previous one and by its own. The snapshot only serves as a
 * hint here, since the key that signs it may be among the new ones.
 */
async function newestRoot({ world, address, seenFolder, signal }: Reader, trusted: Manifest<"root">): Promise<Manifest<"root">> {
  const hint = parseEnvelope("snapshot", await fetchText(world, address, "snapshot.json", signal), "snapshot.json").signed;
  let root = trusted;
  for (let version = root.version + 1; version <= (hint.meta["/root.json"]?.version ?? 0); version++) {
    const file = `${version}.root.json`;
    const text = await fetchText(world, address, file, signal);
    if (!isSignedBy(parseEnvelope("root", text, file), root.roles.root)) throw tiupErrors.badSignature([file]);
    root = parseRoot(text, file);
    if (root.version !== version) throw tiupErrors.rolledBack([file, root.version, version]);
    if (seenFolder !== null) await writeText(world.disk, join(seenFolder, "root.json"), text);
  }
  checkExpiry(world, root, "root.json");
  return root;
}

/** What the previous manifest in the chain says about this one. */
interface Expected {
  readonly file: string;
  readonly version?: number;
  readonly sha256?: string;
  readonly id?: string;
}

async function load<K extends Kind>(
  reader: Reader,
  kind: K,
  signers: Signers,
  { file, version, sha256, id }: Expected,
): Promise<Manifest<K>> {
  const { world, address, seenFolder, signal } = reader;
  const seenFile = seenFolder === null ? null : join(seenFolder, `${id ?? kind}.json`);
  const seen = seenFile === null ? null : await readIfPresent(world.disk, seenFile);
  const text = await fetchText(world, address, file, signal);
  const envelope = parseEnvelope(kind, text, file);
  const signed: Manifest = envelope.signed;
  if (!isSignedBy(envelope, signers)) throw tiupErrors.badSignature([file]);
  if (sha256 !== undefined && sha256Of(text) !== sha256) throw tiupErrors.checksum([file, sha256, sha256Of(text)]);
  if (version !== undefined && signed.version !== version) throw tiupErrors.rolledBack([file, signed.version, version]);
  if (signed._type === "component" && signed.id !== id) throw tiupErrors.damaged([file, `it describes ${signed.id}`]);
  checkExpiry(world, signed, file);
  if (seenFile !== null && seen !== text) {
    const seenVersion = seen === null ? 0 : parseEnvelope(kind, seen, seenFile).signed.version;
    if (signed.version < seenVersion) throw tiupErrors.rolledBack([file, signed.version, seenVersion]);
    await writeText(world.disk, seenFile, text);
  }
  return envelope.signed;
}

function checkExpiry(world: World, { expires }: Manifest, file: string): void {
  if (!(Date.parse(expires) > world.clock.nowMs())) throw tiupErrors.expired([file, expires]);
}
