import { expect, test } from "vitest";
import { keysFor } from "./known-hosts.ts";

test.each([
  ["db1", "other,DB1", true],
  ["db1", "db10", false],
  ["db1", "#db1", false],
  ["db1", "[db1]:2222", false],
  ["[db1]:2222", "[db?]:2222", true],
  ["10.0.1.5", "10.0.*", true],
  ["10.001.5", "10.0.1.5", false],
  ["10.0.1.5", "10.0.*,!10.0.1.?", false],
  ["10.0.1.5", "!10.0.2.5", false],
])("%s is among %s: %s", (name, names, isKnown) => {
  const key = { file: "f", marker: "", type: "ssh-ed25519", encoded: "AAAA" };
  expect(keysFor(name, `\n  ${names}\tssh-ed25519 AAAA comment\r\n`, "f")).toEqual(isKnown ? [key] : []);
});
