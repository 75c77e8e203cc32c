/** Other notations for bytes and numbers: hexadecimal, base 64, checksums, UUIDs and IP addresses. */
import { crc32, type DigestAlgorithm, hexDigest } from "@skein/base";
import type { ByteString } from "@skein/mysql";
import { charsetOf, collationNamed } from "../collations/collation.ts";
import { valueErrors } from "../errors.ts";
import { characterPrefix } from "../values/assign.ts";
import { complain } from "../values/eval-context.ts";
import { clamp, rangeOf, wrapTo64Bits } from "../values/exact.ts";
import { printedLength } from "../values/format.ts";
import { bytesOfInteger, fromHex, integerOfBytes, toHex } from "../values/number-text.ts";
import { bigintType, booleanType, isNumeric, type SqlType, unsignedType } from "../values/sql-type.ts";
import type { Evaluator, Expression } from "./expression.ts";
import { asBits, asBytes, asCount, asText, asTruth } from "./readers.ts";
import { limited } from "./result-size.ts";
import { generatedBytes, generatedText } from "./result-types.ts";
import { argument, type FunctionTable, type Operand, optional, scalar, specialized, typeAt } from "./sql-function.ts";

const bufferOf = (bytes: ByteString): Buffer => Buffer.from(bytes, "latin1");
const encodedType = (args: readonly Expression[]): SqlType =>
  generatedText(2 * printedLength(typeAt(args, 0)) * collationNamed(typeAt(args, 0).collation).bytesMax + 16);
const decodedType = (args: readonly Expression[]): SqlType => generatedBytes(printedLength(typeAt(args, 0)));
const sha2Algorithms: Readonly<Record<number, DigestAlgorithm>> = {
  0: "sha256",
  224: "sha224",
  256: "sha256",
  384: "sha384",
  512: "sha512",
};

/** Reads digits in a base, which is negative for signed numbers. */
type Numeral = (base: number) => number | bigint | null;

function parseInBase(input: ByteString, base: number): number | bigint | null {
  if (input === "") return null;
  const [, sign, digits = ""] = /^\s*([-+]?)0*(\w{0,65})/.exec(input) as RegExpExecArray;
  let size = 0n;
  for (const character of digits) {
    const digit = Number.parseInt(character, Math.abs(base));
    if (Number.isNaN(digit)) break;
    size = size * BigInt(Math.abs(base)) + BigInt(digit);
  }
  const value = sign === "-" ? -size : size;
  if (base < 0) return clamp(value, rangeOf(bigintType));
  return size >= 2n ** 64n ? 2n ** 64n - 1n : value;
}

function asNumeral(operand: Operand): Evaluator<Numeral | null> {
  const input = operand.type.name === "bit" || operand.type.origin === "bits" ? asBits(operand) : asText(operand);
  return (row, context) => {
    const value = input(row, context);
    return value === null ? null : (base) => (typeof value === "string" ? parseInBase(value, base) : value);
  };
}

function changeBase(numeral: Numeral, from: number, to: number): string | null {
  if ([from, to].some((base) => Math.abs(base) < 2 || Math.abs(base) > 36)) return null;
  const value = numeral(from);
  return value === null
    ? null
    : wrapTo64Bits(value, to > 0)
        .toString(Math.abs(to))
        .toUpperCase();
}

function fromBase64(text: ByteString): ByteString | null {
  const digits = text.replace(/[ \t-\r]/g, "");
  return digits.length % 4 === 0 && /^[A-Za-z\d+/]*={0,2}$/.test(digits) ? atob(digits) : null;
}

const dashedUuid = "[\\da-f]{8}(-[\\da-f]{4}){3}-[\\da-f]{12}";
const uuidPattern = new RegExp(`^([\\da-f]{32}|${dashedUuid}|\\{${dashedUuid}\\})$`, "i");

function parseIpv4(text: string): ByteString | null {
  const parts = /^\d{1,3}(\.\d{1,3}){3}$/.test(text) ? text.split(".").map(Number) : null;
  return parts?.every((part) => part < 256) ? String.fromCharCode(...parts) : null;
}

const formatIpv4 = (bytes: ByteString): string => bufferOf(bytes).join(".");
const shortestIpv6 = (text: string): string | undefined => URL.parse(`http://[${text}]`)?.hostname.slice(1, -1);

function parseIpv6(text: string): ByteString | null {
  const address = /^[\da-f:.]{2,45}$/i.test(text) ? shortestIpv6(text) : undefined;
  if (address === undefined) return null;
  const [head = "", tail = ""] = address.split("::").map((half) => half.replace(/(\w+):?/g, (_, group: string) => group.padStart(4, "0")));
  return fromHex(head + tail.padStart(32 - head.length, "0"));
}

function formatAddress(bytes: ByteString): string | null {
  if (bytes.length !== 16) return bytes.length === 4 ? formatIpv4(bytes) : null;
  const hex = toHex(bytes);
  if (/^0{20}FFFF/.test(hex)) return `::ffff:${formatIpv4(bytes.slice(12))}`;
  return /^0{24}(?!0000)/.test(hex) ? `::${formatIpv4(bytes.slice(12))}` : (shortestIpv6(hex.replace(/.{4}(?!$)/g, "$&:")) ?? null);
}

export const encodingFunctions: FunctionTable = {
  hex: specialized([1, 1], encodedType, (types, type) =>
    types.every(isNumeric)
      ? scalar([asBits], type, ([bits]) => bits.toString(16).toUpperCase())
      : scalar([asBytes], type, ([bytes], context) => limited(toHex(bytes), context)),
  ),
  unhex: scalar([asText], decodedType, ([hex], context) =>
    /[^\da-f]/i.test(hex) ? complain(context, valueErrors.incorrectArgument("string", hex, "unhex")) : fromHex(hex),
  ),
  conv: scalar([asNumeral, asCount, asCount], generatedText(65), (args) => changeBase(...args)),
  bin: scalar([asNumeral], generatedText(65), ([numeral]) => changeBase(numeral, 10, 2)),
  oct: scalar([asNumeral], generatedText(65), ([numeral]) => changeBase(numeral, 10, 8)),
  ascii: scalar([asBytes], bigintType, ([bytes]) => bytes.codePointAt(0) ?? 0),
  ord: specialized([1, 1], bigintType, (types) => {
    const type = argument(types, 0);
    return scalar([asBytes], bigintType, ([bytes]) =>
      integerOfBytes(charsetOf(type) === "latin1" ? bytes.slice(0, 1) : characterPrefix(bytes, type, 1)),
    );
  }),
  char: {
    arity: [1, Infinity],
    type: (args) => generatedBytes(4 * args.length),
    compile(args) {
      const inputs = args.map(asBits);
      return (row, context) =>
        inputs
          .flatMap((input) => input(row, context) ?? [])
          .map((code) => bytesOfInteger(BigInt.asUintN(32, BigInt(code)), 1))
          .join("");
    },
  },
  to_base64: scalar([asBytes], encodedType, ([bytes], context) => limited(btoa(bytes).replace(/.{76}(?!$)/g, "$&\n"), context)),
  from_base64: scalar([asText], decodedType, ([text]) => fromBase64(text)),
  crc32: scalar([asBytes], { ...unsignedType, length: 10 }, ([bytes]) => crc32(bufferOf(bytes))),
  md5: scalar([asBytes], generatedText(32), ([bytes]) => hexDigest("md5", bufferOf(bytes))),
  sha1: scalar([asBytes], generatedText(40), ([bytes]) => hexDigest("sha1", bufferOf(bytes))),
  sha2: scalar([asBytes, asCount], generatedText(128), ([bytes, bits], context) => {
    const algorithm = sha2Algorithms[bits];
    return algorithm === undefined ? complain(context, valueErrors.wrongArguments("sha2")) : hexDigest(algorithm, bufferOf(bytes));
  }),
  is_uuid: scalar([asText], booleanType, ([text]) => Number(uuidPattern.test(text))),
  uuid_to_bin: scalar([asText, optional(asTruth)], generatedBytes(16), ([text, swapsTime]) => {
    if (!uuidPattern.test(text)) throw valueErrors.incorrectArgument("string", text, "uuid_to_bin");
    const hex = text.replace(/\W/g, "");
    return fromHex(swapsTime ? hex.replace(/(.{8})(.{4})(.{4})/, "$3$2$1") : hex);
  }),
  bin_to_uuid: scalar([asBytes, optional(asTruth)], generatedText(36), ([bytes, swapsTime]) => {
    if (bytes.length !== 16) throw valueErrors.incorrectArgument("string", bytes, "bin_to_uuid");
    const hex = toHex(bytes).toLowerCase();
    return (swapsTime ? hex.replace(/(.{4})(.{4})(.{8})/, "$3$2$1") : hex).replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  }),
  is_ipv4: scalar([asText], booleanType, ([text]) => Number(parseIpv4(text) !== null)),
  is_ipv6: scalar([asText], booleanType, ([text]) => Number(parseIpv6(text) !== null)),
  inet_aton: scalar([asText], unsignedType, ([text], context) => {
    // 127.1 is short for 127.0.0.1.
    const parts = text.split(".", 5);
    while (parts.length < 4) parts.splice(-1, 0, "0");
    const bytes = parseIpv4(parts.join("."));
    return bytes === null ? complain(context, valueErrors.incorrectArgument("string", text, "inet_aton")) : integerOfBytes(bytes);
  }),
  inet_ntoa: scalar([asBits], generatedText(15), ([address]) => (address < 2 ** 32 ? formatIpv4(bytesOfInteger(address, 4)) : null)),
  inet6_aton: scalar(
    [asText],
    generatedBytes(16),
    ([text], context) =>
      parseIpv4(text) ?? parseIpv6(text) ?? complain(context, valueErrors.incorrectArgument("string", text, "inet6_aton")),
  ),
  inet6_ntoa: scalar([asBytes], generatedText(39), ([bytes]) => formatAddress(bytes)),
};
