/**
 * TiUP's mirror format. Each manifest vouches for the next:
 *
 *   root (keys of the roles) → timestamp (hash of the snapshot) → snapshot (versions of the rest)
 *     → index (owners and their keys) → component (hashes of the packages)
 */
import { Value } from "@sinclair/typebox/value";
import { causeText, type Static, type TProperties, type TSchema, Type } from "@skein/base";
import { tiupErrors } from "../../errors/tiup-errors.ts";
import { compareVersions, isVersion } from "../../home/version.ts";

const text = Type.String();
const count = Type.Integer({ minimum: 0 });
const flag = Type.Optional(Type.Boolean());
const table = <T extends TSchema>(value: T) => Type.Record(text, value);
/** Cannot lead out of the folder that it is joined to. */
const innerPath = Type.String({ pattern: String.raw`^(?!(.*/)?\.\.(/|$)).*$` });

const publicKey = Type.Object({ keytype: text, scheme: text, keyval: Type.Object({ public: text }) });
const signers = { keys: table(publicKey), threshold: Type.Integer({ minimum: 1 }) };
const role = Type.Object({ ...signers, url: text });
const hashed = { hashes: Type.Object({ sha256: text }), length: count };
const item = Type.Object({
  ...hashed,
  url: innerPath,
  entry: innerPath,
  released: text,
  yanked: flag,
  dependencies: Type.Optional(Type.Unknown()),
});
const manifest = <const K extends string, P extends TProperties>(kind: K, properties: P) =>
  Type.Object({ _type: Type.Literal(kind), spec_version: Type.Literal("0.1.0"), expires: text, version: count, ...properties });

const schemas = {
  root: manifest("root", { roles: Type.Object({ root: role, index: role, snapshot: role, timestamp: role }) }),
  timestamp: manifest("timestamp", { meta: Type.Object({ "/snapshot.json": Type.Object(hashed) }) }),
  snapshot: manifest("snapshot", { meta: table(Type.Object({ version: count, length: count })) }),
  index: manifest("index", {
    owners: table(Type.Object({ ...signers, name: text })),
    components: table(Type.Object({ owner: text, url: text, yanked: flag, standalone: flag, hidden: flag })),
    default_components: Type.Optional(Type.Unknown()),
  }),
  component: manifest("component", { id: text, description: text, nightly: Type.Optional(text), platforms: table(table(item)) }),
};

export type Kind = keyof typeof schemas;
export type Manifest<K extends Kind = Kind> = { [Each in Kind]: Static<(typeof schemas)[Each]> }[K];
export type Role = Exclude<Kind, "component">;
export type PublicKey = Static<typeof publicKey>;
export type Signers = Omit<Static<typeof role>, "url">;

export const roles: readonly Role[] = ["root", "index", "snapshot", "timestamp"];

export interface Envelope<K extends Kind = Kind> {
  readonly signatures: readonly { readonly keyid: string; readonly sig: string }[];
  readonly signed: Manifest<K>;
}

/** Checks the shape only. Unknown fields are kept, because the signatures cover them. */
export function parseEnvelope<K extends Kind>(kind: K, json: string, file: string): Envelope<K> {
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch (cause) {
    throw tiupErrors.damaged([file, causeText(cause)]);
  }
  const signatures = Type.Array(Type.Object({ keyid: text, sig: text }), { maxItems: 100 });
  const problem = Value.Errors(Type.Object({ signatures, signed: schemas[kind] }), value).First();
  if (problem !== undefined) throw tiupErrors.damaged([file, `${problem.path}: ${problem.message}`]);
  return value as Envelope<K>;
}

/** Names come from users, and `constructor` is a valid one. */
export const lookUp = <T>(record: Readonly<Record<string, T>>, name: string): T | undefined =>
  Object.hasOwn(record, name) ? record[name] : undefined;

/** The file that holds the current version of the index or of a component's manifest. */
export function currentFile(snapshot: Manifest<"snapshot">, name: string): { readonly file: string; readonly version: number } {
  const version = snapshot.meta[`/${name}.json`]?.version;
  if (version === undefined) throw tiupErrors.damaged(["snapshot.json", `it does not list ${name}.json`]);
  return { file: `${version}.${name}.json`, version };
}

/** One package: a version of a component for a platform. */
export interface Release {
  readonly component: string;
  readonly version: string;
  /** `linux/amd64`, or `any/any`. */
  readonly platform: string;
  /** The program to run, as a path inside the package. */
  readonly entry: string;
  readonly url: string;
  readonly released: string;
  readonly length: number;
  readonly sha256: string;
}

/** Oldest first, without withdrawn ones. */
export const releasesOf = ({ id, platforms }: Manifest<"component">): Release[] =>
  Object.entries(platforms)
    .flatMap(([platform, versions]) =>
      Object.entries(versions)
        .filter(([version, { yanked }]) => yanked !== true && isVersion(version))
        .map(([version, { entry, url, released, length, hashes }]) => ({
          component: id,
          version,
          platform,
          entry,
          url,
          released,
          length,
          sha256: hashes.sha256,
        })),
    )
    .sort((a, b) => compareVersions(a.version, b.version));

export const anyPlatform = "any/any";

export const packageName = ({ component, version, platform }: Pick<Release, "component" | "version" | "platform">): string =>
  `${component}-${version}-${platform.replaceAll("/", "-")}.tar.gz`;
