/** Creates and changes a mirror in a local folder. */
import { join } from "node:path";
import type { World } from "@skein/base";
import { tiupErrors } from "../errors/tiup-errors.ts";
import { lockFile } from "../home/file-lock.ts";
import { checkName, exists, listIfPresent, sha256Of, writeText, writeVerified } from "../home/files.ts";
import { isVersion, selectVersion } from "../home/version.ts";
import { isRemote, withoutPassword } from "./core/address.ts";
import {
  currentFile,
  type Kind,
  lookUp,
  type Manifest,
  packageName,
  parseEnvelope,
  type Release,
  type Role,
  releasesOf,
  roles,
} from "./core/manifests.ts";
import { addSignatures, generateKey, type Key, readPrivateKeys, signersOf, signManifest, writeKey } from "./keys.ts";
import { fetchText } from "./source.ts";

/** Nothing re-signs a mirror in a folder, so a short lifetime would only make it fail when it is needed. */
const lifetimeMs = 50 * 365 * 86_400_000;
const lockWaitSeconds = 60;

export interface Publication extends Omit<Release, "url" | "released"> {
  readonly released?: string;
  /** Empty keeps the current one. */
  readonly description: string;
  readonly hidden?: boolean;
  readonly standalone?: boolean;
  readonly content: AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
}

/** What is left out stays as it is. */
export interface Modification {
  /** Limits `yanked` to this version. */
  readonly version?: string | undefined;
  readonly yanked?: boolean | undefined;
  readonly hidden?: boolean | undefined;
  readonly standalone?: boolean | undefined;
  readonly description?: string | undefined;
  readonly owner?: string | undefined;
}

export interface MirrorEditor {
  /** The private keys in the mirror's own `keys/`. */
  readonly keys: readonly Key[];
  hasRelease(component: string, version: string, platform: string): Promise<boolean>;
  grant(id: string, name: string, key: Key): void;
  /** Adds an owner whose key is kept in the mirror, unless it exists. */
  ensureOwner(id: string): Promise<void>;
  /** `keys` must include the owner's. Publishing the same package again changes nothing. */
  publish(publication: Publication, keys: readonly Key[]): Promise<void>;
  /** `keys` must include that of the component's owner, or of its new owner. */
  modify(component: string, change: Modification, keys: readonly Key[]): Promise<void>;
  /** Replaces the mirror's own keys. The old ones sign the new root too, so homes that trust them follow by themselves. */
  rotate(): Promise<void>;
  /** Extends the lifetime of the root manifest, and of the components that `keys` can sign. */
  renew(keys: readonly Key[]): Promise<void>;
}

export async function initMirror(world: World, folder: string, keyFolder = join(folder, "keys")): Promise<void> {
  if ((await listIfPresent(world.disk, folder)).length > 0) throw tiupErrors.notEmpty([folder]);
  const { keys, signers } = await createRoleKeys(world, keyFolder);
  const editor = new Editor(world, folder, keys, {
    root: { ...unwritten("root"), roles: signers },
    index: { ...unwritten("index"), owners: {}, components: {}, default_components: [] },
    snapshot: { ...unwritten("snapshot"), meta: {} },
    timestamp: { ...unwritten("timestamp"), meta: { "/snapshot.json": { hashes: { sha256: "" }, length: 0 } } },
  });
  await editor.renew([]);
  await editor.commit();
}

export const isMirror = (world: World, folder: string): Promise<boolean> => exists(world.disk, join(folder, "root.json"));

/** Users of the mirror see all of the changes, or none if `change` throws. */
export async function editMirror(world: World, folder: string, change: (editor: MirrorEditor) => Promise<void> | void): Promise<void> {
  if (isRemote(folder)) throw tiupErrors.readOnly([withoutPassword(folder), "it is not a local folder"]);
  await using lock = await lockFile(world, join(folder, "lock"), lockWaitSeconds);
  if (lock === null) throw tiupErrors.readOnly([folder, "another command is changing it"]);
  const snapshot = await read(world, folder, "snapshot");
  const editor = new Editor(world, folder, await readPrivateKeys(world.disk, join(folder, "keys")), {
    root: await read(world, folder, "root"),
    index: await read(world, folder, "index", currentFile(snapshot, "index").file),
    snapshot,
    timestamp: await read(world, folder, "timestamp"),
  });
  await change(editor);
  await editor.commit();
}

const unwritten = <K extends Kind>(kind: K) => ({ _type: kind, spec_version: "0.1.0", expires: "", version: 0 }) as const;

const dateText = (ms: number) => `${new Date(ms).toISOString().slice(0, 19)}Z`;

const read = async <K extends Kind>(world: World, folder: string, kind: K, file = `${kind}.json`): Promise<Manifest<K>> =>
  parseEnvelope(kind, await fetchText(world, folder, file), file).signed;

async function createKey(world: World, folder: string, name: string): Promise<Key> {
  const key = await generateKey();
  await writeKey(world.disk, join(folder, `${key.id.slice(0, 16)}-${name}.json`), key);
  return key;
}

async function createRoleKeys(world: World, keyFolder: string) {
  const keys: Key[] = [];
  const role = async (name: Role, count = 1) => {
    const own = await Promise.all(Array.from({ length: count }, () => createKey(world, keyFolder, name)));
    keys.push(...own);
    return { ...signersOf(own), url: `/${name}.json` };
  };
  const [root, index, snapshot, timestamp] = await Promise.all([role("root", 3), role("index"), role("snapshot"), role("timestamp")]);
  return { keys, signers: { root, index, snapshot, timestamp } };
}

/** Those of every platform, including withdrawn ones. */
function packagesOf({ id, platforms }: Manifest<"component">, version: string) {
  const found = Object.values(platforms).flatMap((versions) => lookUp(versions, version) ?? []);
  if (found.length > 0) return found;
  const known = new Set(Object.values(platforms).flatMap(Object.keys));
  throw tiupErrors.unknownVersion([version, "any platform", id, [...known].slice(-5).join(", ")]);
}

type Manifests = { readonly [R in Role]: Manifest<R> };

class Editor implements MirrorEditor {
  readonly keys: Key[];
  readonly #world: World;
  readonly #folder: string;
  readonly #manifests: Manifests;
  readonly #components = new Map<string, Manifest<"component">>();
  /** Signed texts by file name, in the order in which they must be written. */
  readonly #staged = new Map<string, string>();
  /** Paths of the packages written so far, by checksum. */
  readonly #stored = new Map<string, string>();

  constructor(world: World, folder: string, keys: Key[], manifests: Manifests) {
    this.#world = world;
    this.#folder = folder;
    this.keys = keys;
    this.#manifests = manifests;
  }

  async hasRelease(component: string, version: string, platform: string): Promise<boolean> {
    return (await this.#component(component)).platforms[platform]?.[version] !== undefined;
  }

  grant(id: string, name: string, key: Key): void {
    const { owners } = this.#manifests.index;
    const taken = Object.hasOwn(owners, checkName("owner id", id)) ? id : this.#ownerWith([key]);
    if (taken !== undefined) throw tiupErrors.ownerExists([taken]);
    owners[id] = { ...signersOf([key]), name };
  }

  async ensureOwner(id: string): Promise<void> {
    if (Object.hasOwn(this.#manifests.index.owners, id)) return;
    const key = await createKey(this.#world, join(this.#folder, "keys"), id);
    this.keys.push(key);
    this.grant(id, id, key);
  }

  async publish(publication: Publication, keys: readonly Key[]): Promise<void> {
    const { component, version, platform, entry, length, sha256, hidden = false, standalone = false } = publication;
    checkName("component name", component);
    if (roles.some((role) => role === component))
      throw tiupErrors.badName(["component name", component]).with({ workaround: "The mirror uses this name itself. Choose another." });
    if (!isVersion(version)) throw tiupErrors.badVersion([version]);
    const manifest = await this.#component(component);
    const existing = manifest.platforms[platform]?.[version];
    if (existing?.hashes.sha256 === sha256 && existing.entry === entry) return;
    if (existing !== undefined) throw tiupErrors.versionExists([component, version, platform]);

    if (!this.#has(component))
      this.#manifests.index.components[component] = {
        owner: this.#ownerWith(keys) ?? "",
        url: `/${component}.json`,
        yanked: false,
        hidden,
        standalone,
      };
    const url = `/${packageName(publication)}`;
    const released = publication.released ?? dateText(this.#world.clock.nowMs());
    const item = { url, entry, released, length, hashes: { sha256 }, yanked: false, dependencies: null };
    manifest.platforms[platform] = { ...manifest.platforms[platform], [version]: item };
    manifest.description = publication.description || manifest.description;
    if (!this.#stageComponent(manifest, keys)) throw tiupErrors.notOwner([component]);
    await this.#store(join(this.#folder, url), publication);
  }

  async modify(component: string, change: Modification, keys: readonly Key[]): Promise<void> {
    const { version, yanked } = change;
    const { components, owners } = this.#manifests.index;
    const listed = lookUp(components, component);
    if (listed === undefined) throw tiupErrors.unknownComponent([component, this.#folder]);
    const manifest = await this.#component(component);
    for (const item of version === undefined ? [listed] : packagesOf(manifest, version)) item.yanked = yanked ?? item.yanked ?? false;
    listed.hidden = change.hidden ?? listed.hidden ?? false;
    listed.standalone = change.standalone ?? listed.standalone ?? false;
    listed.owner = change.owner ?? listed.owner;
    manifest.description = change.description ?? manifest.description;
    if (!Object.hasOwn(owners, listed.owner))
      throw tiupErrors.badName(["owner id", listed.owner]).with({ workaround: `The owners are: ${Object.keys(owners).join(", ")}.` });
    if (!this.#stageComponent(manifest, keys)) throw tiupErrors.notOwner([component]);
  }

  async rotate(): Promise<void> {
    const { root } = this.#manifests;
    const previous = root.roles.root;
    const { keys, signers } = await createRoleKeys(this.#world, join(this.#folder, "keys"));
    root.roles = signers;
    const endorsed = parseEnvelope("root", this.#sign("root", previous), "root.json");
    this.keys.push(...keys);
    this.#stageRoot(
      addSignatures(
        endorsed,
        keys.filter(({ id }) => id in signers.root.keys),
      ),
    );
  }

  async renew(keys: readonly Key[]): Promise<void> {
    for (const name of Object.keys(this.#manifests.index.components)) this.#stageComponent(await this.#component(name), keys);
    this.#stageRoot(this.#sign("root"));
  }

  async commit(): Promise<void> {
    this.#stage("index", this.#manifests.index, this.#sign("index"));
    const snapshot = this.#sign("snapshot");
    this.#manifests.timestamp.meta["/snapshot.json"] = { hashes: { sha256: sha256Of(snapshot) }, length: Buffer.byteLength(snapshot) };
    this.#staged.set("snapshot.json", snapshot).set("timestamp.json", this.#sign("timestamp"));
    for (const [file, text] of this.#staged) await writeText(this.#world.disk, join(this.#folder, file), text);
  }

  #has(component: string): boolean {
    return Object.hasOwn(this.#manifests.index.components, component);
  }

  #ownerWith(keys: readonly Key[]): string | undefined {
    return Object.entries(this.#manifests.index.owners).find(([, owner]) => keys.some(({ id }) => id in owner.keys))?.[0];
  }

  async #component(id: string): Promise<Manifest<"component">> {
    const manifest =
      this.#components.get(id) ??
      (this.#has(id)
        ? await read(this.#world, this.#folder, "component", currentFile(this.#manifests.snapshot, id).file)
        : { ...unwritten("component"), id, description: "", platforms: {} });
    this.#components.set(id, manifest);
    return manifest;
  }

  /** Packages with the same content share their disk space where the file system has hard links. */
  async #store(path: string, publication: Publication): Promise<void> {
    const twin = this.#stored.get(publication.sha256);
    const isLinked = twin !== undefined && (await this.#world.processes.run("ln", ["-f", "--", twin, path])).code === 0;
    if (!isLinked) await writeVerified(this.#world, path, publication.content, publication);
    this.#stored.set(publication.sha256, path);
  }

  #next(manifest: Manifest): Manifest {
    return { ...manifest, version: manifest.version + 1, expires: dateText(this.#world.clock.nowMs() + lifetimeMs) };
  }

  #stageRoot(text: string): void {
    this.#stage("root", this.#manifests.root, text);
    this.#staged.set("root.json", text);
  }

  #sign(role: Role, signers = this.#manifests.root.roles[role]): string {
    const text = signManifest(this.#next(this.#manifests[role]), signers, this.keys);
    if (text === null) throw tiupErrors.readOnly([this.#folder, `a private key for ${role}.json is missing`]);
    return text;
  }

  /** False if `keys` lacks the owner's. */
  #stageComponent(manifest: Manifest<"component">, keys: readonly Key[]): boolean {
    const { owners, components } = this.#manifests.index;
    const owner = lookUp(owners, components[manifest.id]?.owner ?? "");
    manifest.nightly =
      selectVersion(
        releasesOf(manifest).map(({ version }) => version),
        "nightly",
      ) ?? "";
    const text = owner === undefined ? null : signManifest(this.#next(manifest), owner, keys);
    if (text !== null) this.#stage(manifest.id, manifest, text);
    return text !== null;
  }

  #stage(name: string, previous: Manifest, text: string): void {
    const version = previous.version + 1;
    this.#staged.set(`${version}.${name}.json`, text);
    this.#manifests.snapshot.meta[`/${name}.json`] = { version, length: Buffer.byteLength(text) };
  }
}
