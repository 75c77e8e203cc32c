import { generateKeyPairSync } from "node:crypto";
import { dirname } from "node:path";
import type { Secret, World } from "@skein/base";
import { hostErrors } from "../errors/host-errors.ts";

export type Credential =
  | { readonly kind: "password"; readonly password: Secret }
  | { readonly kind: "key"; readonly file: string; readonly passphrase?: Secret }
  | { readonly kind: "agent"; readonly socket: string };

export interface CredentialChoice {
  /** `-p` */
  readonly usePassword: boolean;
  /** `-i`, if it was given. */
  readonly identityFile: string | undefined;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly askSecret: (prompt: string) => Promise<Secret>;
}

/** For a first login: the password, else the named key, else a key in `~/.ssh`, else the agent. */
export async function findCredential(world: World, choice: CredentialChoice): Promise<Credential> {
  if (choice.usePassword) return { kind: "password", password: await choice.askSecret("Input SSH password: ") };
  if (choice.identityFile) return unlockKey(world, choice.identityFile, choice);
  for (const name of ["id_rsa", "id_ed25519", "id_ecdsa"]) {
    const file = `${choice.env["HOME"]}/.ssh/${name}`;
    if ((await world.disk.stat(file)) !== null) return unlockKey(world, file, choice);
  }
  const socket = choice.env["SSH_AUTH_SOCK"];
  if (socket) return { kind: "agent", socket };
  throw hostErrors.noCredential([]);
}

/** Creates `file` and `file.pub` unless the key exists. Returns the line for `authorized_keys`. */
export async function provideClusterKey(world: World, file: string): Promise<string> {
  if ((await world.disk.stat(file)) === null) {
    // ECDSA is generated at once, unlike RSA, and hosts in FIPS mode accept it, unlike Ed25519.
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    await world.disk.makeFolder(dirname(file));
    await world.disk.writeFileAtomic(file, privateKey.export({ type: "sec1", format: "pem" }));
  }
  const key = await parseKey(world, file);
  if (key instanceof Error) throw hostErrors.badKey([file], key);
  const line = `${key.type} ${key.getPublicSSH().toString("base64")}`;
  await world.disk.writeFileAtomic(`${file}.pub`, `${line}\n`);
  return line;
}

export async function readKey(world: World, file: string): Promise<Buffer> {
  try {
    return Buffer.from(await world.disk.readFile(file, { limitBytes: 64 * 1024 }));
  } catch (error) {
    throw hostErrors.badKey([file], error);
  }
}

async function unlockKey(world: World, file: string, { askSecret }: CredentialChoice): Promise<Credential> {
  const plain = await parseKey(world, file);
  if (!(plain instanceof Error)) {
    if (!plain.isPrivateKey()) throw hostErrors.badKey([file], "it is a public key");
    return { kind: "key", file };
  }
  if (!/passphrase/i.test(plain.message)) throw hostErrors.badKey([file], plain);
  const passphrase = await askSecret("The SSH identity key is encrypted. Input its passphrase: ");
  if ((await parseKey(world, file, passphrase)) instanceof Error) throw hostErrors.badKey([file], "the passphrase is wrong");
  return { kind: "key", file, passphrase };
}

async function parseKey(world: World, file: string, passphrase?: Secret) {
  const { default: ssh2 } = await import("ssh2");
  return ssh2.utils.parseKey(await readKey(world, file), passphrase?.reveal());
}
