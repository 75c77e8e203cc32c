/** RSA-PSS keys and signatures in TiUP's encoding. */
import { constants, createPrivateKey, createPublicKey, generateKeyPair, type KeyObject, sign, verify } from "node:crypto";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Disk } from "@skein/base";
import { stringify } from "safe-stable-stringify";
import { tiupErrors } from "../errors/tiup-errors.ts";
import { listIfPresent, readText, sha256Of, writeText } from "../home/files.ts";
import type { Envelope, Manifest, PublicKey, Signers } from "./core/manifests.ts";

const algorithm = { keytype: "rsa", scheme: "rsassa-pss-sha256" };
const padding = constants.RSA_PKCS1_PSS_PADDING;

/** Sorted keys and no white space. */
const canonicalJson = (value: object): string => stringify(value) ?? "";

export interface Key {
  readonly id: string;
  readonly public: PublicKey;
  /** Null if the file held only the public half. */
  readonly private: KeyObject | null;
}

function keyOf(key: KeyObject): Key {
  const isPrivate = key.type === "private";
  const pem = (isPrivate ? createPublicKey(key) : key).export({ type: "spki", format: "pem" });
  const half = { ...algorithm, keyval: { public: pem } };
  return { id: sha256Of(canonicalJson(half)), public: half, private: isPrivate ? key : null };
}

export const generateKey = async (): Promise<Key> => keyOf((await promisify(generateKeyPair)("rsa", { modulusLength: 2048 })).privateKey);

export async function readKey(disk: Disk, path: string): Promise<Key> {
  try {
    const { keyval } = JSON.parse(await readText(disk, path)) as { keyval: { private?: string; public: string } };
    if (keyval.private === undefined) return keyOf(createPublicKey(keyval.public));
    return keyOf(
      createPrivateKey({ key: Buffer.from(keyval.private.replaceAll(/-----.*?-----/g, ""), "base64"), format: "der", type: "pkcs1" }),
    );
  } catch (cause) {
    // A syntax error quotes the file, which holds a secret.
    throw tiupErrors.badKey([path], cause instanceof SyntaxError ? "it is not JSON" : cause);
  }
}

export async function readPrivateKeys(disk: Disk, folder: string): Promise<Key[]> {
  const names = (await listIfPresent(disk, folder)).filter((name) => name.endsWith(".json"));
  return (await Promise.all(names.map((name) => readKey(disk, join(folder, name))))).filter((key) => key.private !== null);
}

export function writeKey(disk: Disk, path: string, key: Key): Promise<void> {
  if (key.private === null) return writeText(disk, path, `${canonicalJson(key.public)}\n`);
  // TiUP stores PKCS #1 under the label of PKCS #8.
  const pem = key.private.export({ type: "pkcs1", format: "pem" }).replaceAll("RSA PRIVATE", "PRIVATE");
  return writeText(disk, path, `${canonicalJson({ ...algorithm, keyval: { private: pem } })}\n`, 0o600);
}

/** All of these keys must sign. */
export const signersOf = (keys: readonly Key[]): Signers => ({
  keys: Object.fromEntries(keys.map((key) => [key.id, key.public])),
  threshold: keys.length,
});

/** The text of the manifest's file, or null if `keys` has too few of the signers' private keys. */
export function signManifest(signed: Manifest, signers: Signers, keys: readonly Key[]): string | null {
  const usable = Object.keys(signers.keys).flatMap((id) => keys.find((key) => key.id === id && key.private !== null) ?? []);
  return usable.length < signers.threshold ? null : addSignatures({ signed, signatures: [] }, usable);
}

/** Returns the text of the manifest's file. Earlier signatures by the same keys are replaced. */
export function addSignatures({ signed, signatures }: Envelope, keys: readonly Key[]): string {
  const payload = Buffer.from(canonicalJson(signed));
  const added = keys.flatMap(({ id, private: key }) =>
    key === null ? [] : [{ keyid: id, sig: sign("sha256", payload, { key, padding }).toString("base64") }],
  );
  const kept = signatures.filter(({ keyid }) => !added.some((each) => each.keyid === keyid));
  return canonicalJson({ signatures: [...kept, ...added], signed });
}

export function isSignedBy({ signed, signatures }: Envelope, signers: Signers): boolean {
  const payload = Buffer.from(canonicalJson(signed));
  const hasSigned = ([id, { keyval }]: [string, PublicKey]) =>
    signatures.some(
      ({ keyid, sig }) => keyid === id && verify("sha256", payload, { key: keyval.public, padding }, Buffer.from(sig, "base64")),
    );
  try {
    return Object.entries(signers.keys).filter(hasSigned).length >= signers.threshold;
  } catch {
    return false; // a malformed key
  }
}
