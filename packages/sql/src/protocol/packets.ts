/** The packets that open a connection and that end an answer. */
import { collationNamed, encodeUtf8, type SqlError, toCharset } from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import type { OkResult } from "../context/result.ts";
import { serverVersion } from "../session/variables/definitions.ts";
import { protocolErrors } from "./errors.ts";
import { byteString, FieldReader, packedInteger, packedString, u8, u16, u32 } from "./fields.ts";

export const capability = {
  longPassword: 1 << 0,
  foundRows: 1 << 1,
  longFlag: 1 << 2,
  connectWithDatabase: 1 << 3,
  localFiles: 1 << 7,
  protocol41: 1 << 9,
  interactive: 1 << 10,
  tls: 1 << 11,
  transactions: 1 << 13,
  secureConnection: 1 << 15,
  multiStatements: 1 << 16,
  multiResults: 1 << 17,
  pluginAuth: 1 << 19,
  packedAuthData: 1 << 21,
  deprecateEof: 1 << 24,
} as const;

export const serverStatus = { inTransaction: 1, autocommit: 2, moreResults: 8, noBackslashEscapes: 0x200 } as const;

const allCapabilities = Object.values(capability).reduce((all, each) => all | each, 0);

export interface Greeting {
  readonly connectionId: number;
  readonly nonce: Uint8Array;
  readonly plugin: string;
  readonly offersTls: boolean;
  readonly status: number;
}

export function greetingPacket({ connectionId, nonce, plugin, offersTls, status }: Greeting): ByteString {
  const capabilities = offersTls ? allCapabilities : allCapabilities & ~capability.tls;
  return [
    `\x0a${serverVersion}\0`,
    u32(connectionId),
    `${byteString(nonce.subarray(0, 8))}\0`,
    u16(capabilities),
    // Older clients do not know MySQL 8's default collation.
    u8(collationNamed("utf8mb4_general_ci").id),
    u16(status),
    u16(capabilities >>> 16),
    u8(nonce.length + 1),
    "\0".repeat(10),
    `${byteString(nonce.subarray(8))}\0${plugin}\0`,
  ].join("");
}

export interface LoginRequest {
  readonly capabilities: number;
  readonly collationId: number;
  readonly user: ByteString;
  readonly proof: Uint8Array;
  /** Empty for none. */
  readonly database: ByteString;
  readonly plugin: string;
}

export function readLoginRequest(packet: Uint8Array): LoginRequest {
  const reader = new FieldReader(packet);
  const capabilities = reader.u32();
  if (!(capabilities & capability.protocol41)) throw protocolErrors.badHandshake("the client must use protocol 4.1");
  reader.skip(4);
  const collationId = reader.u8();
  reader.skip(23);
  const user = reader.terminatedString();
  const proof = reader.bytes(capabilities & capability.packedAuthData ? reader.packedInteger() : reader.u8());
  const database = capabilities & capability.connectWithDatabase ? reader.terminatedString() : "";
  const plugin = capabilities & capability.pluginAuth ? reader.terminatedString() : "mysql_native_password";
  return { capabilities, collationId, user, proof, database, plugin };
}

export function readChangeUser(reader: FieldReader, previous: LoginRequest): LoginRequest {
  const user = reader.terminatedString();
  const proof = reader.bytes(reader.u8());
  const database = reader.terminatedString();
  const collationId = reader.left > 0 ? reader.u16() : previous.collationId;
  // Naming no plugin forces a new challenge: clients disagree on which earlier one their proof answers.
  const plugin = previous.capabilities & capability.pluginAuth ? "" : previous.plugin;
  return { ...previous, user, proof, database, collationId, plugin };
}

const warningsField = (count: number) => u16(Math.min(count, 0xffff));

export function okPacket({ affectedRows, insertId = 0, info }: OkResult, status: number, warningCount: number): ByteString {
  const head = `\0${packedInteger(affectedRows)}${packedInteger(insertId)}${u16(status)}${warningsField(warningCount)}`;
  return info ? head + packedString(encodeUtf8(info)) : head;
}

/** How a client wants lists of columns and rows to end. With "ok", nothing stands between the two. */
export type Ending = "eof" | "ok";

export const endPacket = (ending: Ending, status: number, warningCount: number): ByteString =>
  ending === "eof" ? `\xfe${warningsField(warningCount)}${u16(status)}` : `\xfe\0\0${u16(status)}${warningsField(warningCount)}`;

const messageLengthMax = 2048;

export function errorPacket(error: SqlError, charset = "utf8mb4"): ByteString {
  return `\xff${u16(error.errno)}#${error.sqlState}${toCharset(encodeUtf8(error.message.slice(0, messageLengthMax)), charset)}`;
}
