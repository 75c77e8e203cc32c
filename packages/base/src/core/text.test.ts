import { describe, expect, test } from "vitest";
import { decodePem, decodeText } from "./text.ts";

const bytes = (text: string, encoding: BufferEncoding = "utf8") => new Uint8Array(Buffer.from(text, encoding));
const swapped = (text: string) => new Uint8Array(Buffer.from(text, "utf16le").swap16());
const refusal = (content: Uint8Array) => {
  try {
    return `taken: ${decodeText(content, "t.yaml")}`;
  } catch (error) {
    return (error as Error).message;
  }
};

describe("a text is the same however it was saved", () => {
  const text = "name: größe\ndbs: [订单, 😀]\n";
  test.each([
    ["UTF-8", bytes(text)],
    ["UTF-8 with a byte-order mark", bytes(`\uFEFF${text}`)],
    ["UTF-16, as Windows calls Unicode", bytes(`\uFEFF${text}`, "utf16le")],
    ["UTF-16, big end first", swapped(`\uFEFF${text}`)],
    ["lines that end as in Windows", bytes(text.replaceAll("\n", "\r\n"))],
    ["lines that end with a carriage return alone", bytes(text.replaceAll("\n", "\r"))],
  ])("%s", (_how, content) => expect(decodeText(content, "t.yaml")).toBe(text));
});

test.each([
  [
    "a code page",
    bytes("a: 1\nb: caf\u00e9\n", "latin1"),
    't.yaml:2: the encoding is not UTF-8: byte 0xe9 after "b: caf"; save the file as UTF-8',
  ],
  [
    "a code page at the start",
    Uint8Array.of(0xb2, 0xe2),
    "t.yaml:1: the encoding is not UTF-8: byte 0xb2 at its start; save the file as UTF-8",
  ],
  [
    "a character that is cut off",
    bytes("größe").subarray(0, 3),
    't.yaml:1: the encoding is not UTF-8: byte 0xc3 after "gr"; save the file as UTF-8',
  ],
  [
    "half a UTF-16 character",
    bytes("\uFEFFab", "utf16le").subarray(0, 5),
    "t.yaml:1: the file begins as UTF-16LE but the rest is not valid in that encoding; save the file as UTF-8",
  ],
  [
    "UTF-16 without its mark",
    bytes("a: 1\n", "utf16le"),
    "t.yaml:1: the file has a zero byte, as UTF-16 without a byte-order mark does; save the file as UTF-8",
  ],
  ["UTF-32", Uint8Array.of(0xff, 0xfe, 0, 0, 0x61, 0, 0, 0), "t.yaml:1: the file is in UTF-32; save the file as UTF-8"],
])("%s is rejected with its position", (_what, content, message) => expect(refusal(content)).toBe(message));

test("certificates may have a byte-order mark and arbitrary comments; DER is rejected with a remedy", () => {
  const block = "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n";
  expect(decodePem(bytes(`Subject: caf\u00e9\n${block}`, "latin1"), "ca.pem")).toContain(block);
  expect(decodePem(bytes(`\uFEFF${block}`, "utf16le"), "ca.pem")).toBe(block);
  expect(decodePem(bytes(`\uFEFF${block}`), "ca.pem")).toBe(block);
  expect(() => decodePem(Uint8Array.of(0x30, 0x82, 1, 2), "ca.cer")).toThrow("ca.cer: is in DER form; convert it to PEM");
});
