/** A cluster's certificate authority and the certificates it has issued, in the cluster's `tls` folder. */
import { createHash, createPrivateKey, generateKeyPair, X509Certificate } from "node:crypto";
import { join } from "node:path";
import { promisify } from "node:util";
import type { World } from "@skein/base";
import { topologyErrors } from "../errors/topology-errors.ts";
import type { KeyPair } from "../render/scene.ts";

export interface Authority {
  readonly cert: string;
  /** The stored certificate of that name. A new one is issued if it is missing, about to expire, or for other hosts. */
  provide(name: string, subject: Subject): Promise<KeyPair>;
}

export interface Subject {
  readonly commonName: string;
  /** None for a client. A server's certificate also gets the names of its loopback address. */
  readonly hosts: readonly string[];
}

export interface AuthorityOptions {
  /** Store nothing. */
  readonly isDryRun?: boolean;
  /** Issue all certificates again. The authority stays, so old and new ones trust each other. */
  readonly renew?: boolean;
}

const dayMs = 86_400_000;
const authorityDays = 50 * 365;
const certificateDays = 10 * 365;
const renewalDays = 90;

export async function openAuthority(world: World, folder: string, { isDryRun, renew }: AuthorityOptions = {}): Promise<Authority> {
  const { disk, clock } = world;
  const read = async (name: string) =>
    (await disk.stat(join(folder, name))) === null ? "" : new TextDecoder().decode(await disk.readFile(join(folder, name)));
  const load = async (name: string) => ({ cert: await read(`${name}.crt`), key: await read(`${name}.pem`) });
  const store = async (name: string, pair: KeyPair) => {
    if (isDryRun) return pair;
    await disk.makeFolder(folder, { mode: 0o700 });
    await disk.writeFileAtomic(join(folder, `${name}.pem`), pair.key, { mode: 0o600 });
    await disk.writeFileAtomic(join(folder, `${name}.crt`), pair.cert, { mode: 0o644 });
    return pair;
  };
  const stored = await load("ca");
  const ca = stored.cert === "" ? await store("ca", await issue(clock.nowMs(), { commonName: "Skein cluster CA", hosts: [] })) : stored;
  const issuer = parsePair(ca);
  if (issuer?.publicKey.asymmetricKeyType !== "rsa") throw topologyErrors.certificate([folder]);
  return {
    cert: ca.cert,
    async provide(name, subject) {
      const pair = await load(name);
      const cert = renew ? undefined : parsePair(pair);
      const isUsable =
        cert?.verify(issuer.publicKey) &&
        cert.validToDate.getTime() > clock.nowMs() + renewalDays * dayMs &&
        subject.hosts.every((host) => (isIp(host) ? cert.checkIP(host) : cert.checkHost(host)) !== undefined);
      return isUsable ? pair : store(name, await issue(clock.nowMs(), subject, ca));
    },
  };
}

/** Undefined if a part is damaged or the key belongs to another certificate. */
function parsePair({ cert, key }: KeyPair): X509Certificate | undefined {
  try {
    const parsed = new X509Certificate(cert);
    return parsed.checkPrivateKey(createPrivateKey(key)) ? parsed : undefined;
  } catch {
    return undefined;
  }
}

function isIp(host: string): boolean {
  return /^\d+(\.\d+){3}$|:/.test(host);
}

/** Without `ca`, a self-signed authority. */
async function issue(nowMs: number, { commonName, hosts }: Subject, ca?: KeyPair): Promise<KeyPair> {
  // Loaded on demand, to keep the start of other commands fast.
  const { default: forge } = await import("node-forge");
  const { pki } = forge;
  const { publicKey, privateKey } = await promisify(generateKeyPair)("rsa", {
    modulusLength: 2048,
    publicKeyEncoding: { type: "spki", format: "pem" },
    privateKeyEncoding: { type: "pkcs1", format: "pem" },
  });
  const cert = pki.createCertificate();
  cert.publicKey = pki.publicKeyFromPem(publicKey);
  cert.serialNumber = `01${createHash("sha256").update(publicKey).digest("hex").slice(0, 30)}`;
  // The hosts' clocks may be behind this one.
  cert.validity.notBefore = new Date(nowMs - dayMs);
  cert.validity.notAfter = new Date(nowMs + (ca ? certificateDays : authorityDays) * dayMs);
  cert.setSubject([{ name: "commonName", value: commonName }]);
  cert.setIssuer((ca ? pki.certificateFromPem(ca.cert) : cert).subject.attributes);
  cert.setExtensions([{ name: "subjectKeyIdentifier" }, ...(ca ? memberExtensions(hosts) : authorityExtensions())]);
  cert.sign(pki.privateKeyFromPem(ca?.key ?? privateKey), forge.md.sha256.create());
  return { cert: pki.certificateToPem(cert).replaceAll("\r", ""), key: privateKey };
}

function authorityExtensions(): object[] {
  return [
    { name: "basicConstraints", cA: true, critical: true },
    { name: "keyUsage", keyCertSign: true, cRLSign: true, critical: true },
  ];
}

function memberExtensions(hosts: readonly string[]): object[] {
  const [dnsName, ipAddress] = [2, 7];
  const names = hosts.length === 0 ? [] : ["localhost", "127.0.0.1", ...hosts];
  const altNames = [...new Set(names)].map((host) => (isIp(host) ? { type: ipAddress, ip: host } : { type: dnsName, value: host }));
  return [
    { name: "keyUsage", digitalSignature: true, keyEncipherment: true, critical: true },
    { name: "extKeyUsage", serverAuth: true, clientAuth: true },
    ...(altNames.length > 0 ? [{ name: "subjectAltName", altNames }] : []),
  ];
}
