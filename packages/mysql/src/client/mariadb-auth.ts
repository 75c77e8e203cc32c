/**
 * MariaDB's `ed25519` and `parsec` authentication: the client signs the server's nonce with a key derived from the
 * password. Neither sends the password or anything that could be replayed.
 */
import { createHash, createPrivateKey, pbkdf2, sign } from "node:crypto";
import { promisify } from "node:util";

const sha512 = (...parts: readonly Uint8Array[]): Buffer => {
  const hash = createHash("sha512");
  for (const part of parts) hash.update(part);
  return hash.digest();
};

/** The 64-byte signature of the server's nonce. */
export function signEd25519(password: Uint8Array, drawn: Uint8Array): Buffer {
  const { scalar, prefix, publicKey } = keyOfPassword(password);
  const r = numberOf(sha512(prefix, drawn)) % order;
  const point = encodePoint(multiplyBase(r));
  const k = numberOf(sha512(point, publicKey, drawn)) % order;
  return Buffer.concat([point, bytesOf((r + k * scalar) % order)]);
}

/** What the server keeps of a password. */
export function ed25519PublicKey(password: Uint8Array): Buffer {
  return keyOfPassword(password).publicKey;
}

/** Parses the server's `P`, iteration exponent and salt. Returns null if they are malformed. */
export function parseParsecSalt(bytes: Uint8Array): { readonly iterations: number; readonly salt: Uint8Array } | null {
  const power = bytes[1] ?? 255;
  if (bytes[0] !== 0x50 || power > iterationPowerMax || bytes.length < 3) return null;
  return { iterations: 1024 << power, salt: bytes.subarray(2) };
}

/** The client's nonce, followed by the signature of both nonces. */
export async function signParsec(
  password: Uint8Array,
  { iterations, salt }: { readonly iterations: number; readonly salt: Uint8Array },
  drawnByServer: Uint8Array,
  drawn: Uint8Array,
): Promise<Buffer> {
  const seed = await promisify(pbkdf2)(password, salt, iterations, 32, "sha512");
  const key = createPrivateKey({ key: Buffer.concat([privateKeyHead, seed]), format: "der", type: "pkcs8" });
  return Buffer.concat([drawn, sign(null, Buffer.concat([drawnByServer, drawn]), key)]);
}

/** A server must not be able to keep this process busy for long: this is half a million rounds. */
const iterationPowerMax = 9;
/** The PKCS #8 prefix of a 32-byte Ed25519 key. */
const privateKeyHead = Buffer.from("302e020100300506032b657004220420", "hex");

/** Node's Ed25519 needs a 32-byte seed, but MariaDB uses the password as the seed, whatever its length. */
function keyOfPassword(password: Uint8Array) {
  const hash = sha512(password);
  const low = Buffer.from(hash.subarray(0, 32));
  low[0] = (low[0] as number) & 0xf8;
  low[31] = ((low[31] as number) & 0x3f) | 0x40;
  const scalar = numberOf(low);
  return { scalar, prefix: hash.subarray(32), publicKey: encodePoint(multiplyBase(scalar)) };
}

// The curve -x² + y² = 1 + d·x²·y² over the field of 2^255 - 19, with points as X:Y:Z:T, x = X/Z, y = Y/Z, x·y = T/Z.
const field = 2n ** 255n - 19n;
const order = 2n ** 252n + 27742317777372353535851937790883648493n;
type Point = readonly [x: bigint, y: bigint, z: bigint, t: bigint];

const modulo = (value: bigint): bigint => ((value % field) + field) % field;

function power(base: bigint, exponent: bigint): bigint {
  let result = 1n;
  for (let left = exponent, square = modulo(base); left > 0n; left >>= 1n, square = (square * square) % field)
    if (left & 1n) result = (result * square) % field;
  return result;
}

const inverse = (value: bigint): bigint => power(value, field - 2n);
const d = modulo(-121665n * inverse(121666n));
const baseX = 15112221349535400772501151409588531511454012693041857206046113283949847762202n;
const baseY = modulo(4n * inverse(5n));
const base: Point = [baseX, baseY, 1n, modulo(baseX * baseY)];

function add([x1, y1, z1, t1]: Point, [x2, y2, z2, t2]: Point): Point {
  const a = modulo((y1 - x1) * (y2 - x2));
  const b = modulo((y1 + x1) * (y2 + x2));
  const c = modulo(2n * t1 * t2 * d);
  const e = modulo(2n * z1 * z2);
  return [modulo((b - a) * (e - c)), modulo((e + c) * (b + a)), modulo((e - c) * (e + c)), modulo((b - a) * (b + a))];
}

function multiplyBase(scalar: bigint): Point {
  let result: Point = [0n, 1n, 1n, 0n];
  for (let left = scalar, double = base; left > 0n; left >>= 1n, double = add(double, double)) if (left & 1n) result = add(result, double);
  return result;
}

function encodePoint([x, y, z]: Point): Buffer {
  const byZ = inverse(z);
  const bytes = bytesOf(modulo(y * byZ));
  if (modulo(x * byZ) & 1n) bytes[31] = (bytes[31] as number) | 0x80;
  return bytes;
}

/** Little-endian. */
const numberOf = (bytes: Uint8Array): bigint => BigInt(`0x${Buffer.from(bytes).reverse().toString("hex")}`);
const bytesOf = (value: bigint): Buffer => Buffer.from(value.toString(16).padStart(64, "0"), "hex").reverse();
