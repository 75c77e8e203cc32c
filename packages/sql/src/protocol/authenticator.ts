/** The password exchange at login. */
import { constants, generateKeyPair, type KeyObject, privateDecrypt } from "node:crypto";
import { promisify } from "node:util";
import type { Random } from "@skein/base";
import type { ByteString } from "@skein/mysql";
import type { Account } from "../accounts/account.ts";
import { accountErrors } from "../accounts/errors.ts";
import { isNativeProof, isSha2Password, isSha2Proof, sha2Digest, xor } from "../accounts/passwords.ts";
import { byteString } from "./fields.ts";
import type { PacketStream } from "./packet-stream.ts";
import { capability, type LoginRequest } from "./packets.ts";

export interface Exchange {
  readonly stream: PacketStream;
  readonly hasTls: boolean;
  /** TLS or the Unix socket. Clients send passwords over both as they are. */
  readonly isSecure: boolean;
  /** The challenge from the greeting. */
  readonly nonce: Uint8Array;
  readonly timeoutMs: number;
}

const cachedLoginAccepted = "\x01\x03";
const passwordWanted = "\x01\x04";
const publicKeyWanted = 2;
const keyBytes = 256;

/** Printable, because clients treat it as a terminated string. */
export const newNonce = (random: Random): Uint8Array => random.bytes(20).map((byte) => 0x30 + (byte % 64));

export class Authenticator {
  /** Forgotten whenever the accounts change. */
  readonly #digests = new WeakMap<Account, Uint8Array>();
  #keyPair: Promise<{ readonly publicKey: KeyObject; readonly privateKey: KeyObject }> | undefined;

  async check(
    account: Account,
    request: LoginRequest,
    exchange: Exchange,
  ): Promise<{ readonly isValid: boolean; readonly hasPassword: boolean }> {
    const canSwitch = (request.capabilities & capability.pluginAuth) !== 0;
    const mustSwitch = request.plugin !== account.plugin && (account.hash !== "" || !isEmpty(request.proof));
    const proof = canSwitch && mustSwitch ? await ask(exchange, `\xfe${account.plugin}\0${byteString(exchange.nonce)}\0`) : request.proof;
    const hasPassword = !isEmpty(proof);
    if (account.hash === "" || !hasPassword) return { isValid: account.hash === "" && !hasPassword, hasPassword };
    if (account.plugin === "mysql_native_password") return { isValid: isNativeProof(account.hash, exchange.nonce, proof), hasPassword };
    return { isValid: canSwitch && (await this.#checkSha2(account, proof, exchange)), hasPassword };
  }

  async #checkSha2(account: Account, proof: Uint8Array, exchange: Exchange): Promise<boolean> {
    const digest = this.#digests.get(account);
    if (digest !== undefined && isSha2Proof(digest, exchange.nonce, proof)) {
      exchange.stream.write(cachedLoginAccepted);
      return true;
    }
    const answer = await ask(exchange, passwordWanted);
    const terminated = exchange.isSecure ? answer : await this.#receiveEncrypted(answer, exchange);
    const password = terminated?.subarray(0, -1);
    if (password === undefined || !(await isSha2Password(account.hash, password))) return false;
    this.#digests.set(account, sha2Digest(password));
    return true;
  }

  /** Null unless the client encrypts with this server's key. */
  async #receiveEncrypted(answer: Uint8Array, exchange: Exchange): Promise<Uint8Array | null> {
    this.#keyPair ??= promisify(generateKeyPair)("rsa", { modulusLength: keyBytes * 8 });
    const { publicKey, privateKey } = await this.#keyPair;
    const needsKey = answer.length === 1 && answer[0] === publicKeyWanted;
    // MariaDB's client does this when it would have liked TLS, even if it did not get it.
    if (!needsKey && answer.length < keyBytes) throw accountErrors.passwordInClear();
    const encrypted = needsKey ? await ask(exchange, `\x01${publicKey.export({ type: "spki", format: "pem" })}`) : answer;
    try {
      return xor(privateDecrypt({ key: privateKey, padding: constants.RSA_PKCS1_OAEP_PADDING }, encrypted), exchange.nonce);
    } catch {
      return null;
    }
  }
}

const isEmpty = (proof: Uint8Array) => proof.length === 0 || (proof.length === 1 && proof[0] === 0);

function ask({ stream, timeoutMs }: Exchange, question: ByteString): Promise<Uint8Array> {
  stream.write(question);
  stream.flush();
  return stream.read(timeoutMs);
}
