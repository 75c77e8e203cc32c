import { expect, test } from "vitest";
import { decodePem, decodeText } from "./text.ts";

const text = "name: größe\ndbs: [订单, 😀]\n";

test.each([
  ["nothing special", text],
  ["a byte-order mark", `\uFEFF${text}`],
  ["CRLF", text.replaceAll("\n", "\r\n")],
  ["CR", text.replaceAll("\n", "\r")],
])("UTF-8 with %s is read", (_how, content) => expect(decodeText(Buffer.from(content), "t.yaml")).toBe(text));

test.each([
  ["Latin-1", Buffer.from("a: 1\nb: café\n", "latin1")],
  ["GBK", Uint8Array.of(0xb2, 0xe2)],
  ["a character that is cut off", Buffer.from("größe").subarray(0, 3)],
  ["UTF-16LE", Buffer.from("\uFEFFa: 1", "utf16le")],
  ["UTF-16BE", Buffer.from("\uFEFFa: 1", "utf16le").swap16()],
  ["UTF-32", Uint8Array.of(0xff, 0xfe, 0, 0, 0x61, 0, 0, 0)],
])("%s is rejected", (_what, content) =>
  expect(() => decodeText(content, "t.yaml")).toThrow("t.yaml: the file is not valid UTF-8; save it as UTF-8"),
);

test("a certificate may have a byte-order mark; DER is rejected with a remedy", () => {
  const block = "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n";
  expect(decodePem(Buffer.from(`\uFEFF${block}`), "ca.pem")).toBe(block);
  expect(() => decodePem(Uint8Array.of(0x30, 0x82, 1, 2), "ca.cer")).toThrow(/^ca\.cer: .* save it as PEM .*openssl x509 -inform der/);
});
