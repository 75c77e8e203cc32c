import { expect, test } from "vitest";
import { openToml } from "./config.ts";
import { checkKeys, type KeyTable, keysIn } from "./config-keys.ts";

const table: KeyTable = {
  known: ["host", "labels", "cache.capacity", ...keysIn("security", "ca-path allowed-names")],
  harmless: ["cache.shards", "tracing", "tracing.tags.host"],
  unsupported: {
    "security.cipher": { off: "none", advice: "encrypt the disk" },
    "security.audit": { off: false },
    quota: { off: 0 },
    plugins: { off: [] },
  },
};
const check = (toml: string) => checkKeys(openToml(toml, "a.toml"), table);

test.each([
  ['host = "a"\nlabels = { any = "b" }\n[security]', []],
  ["cache.shards = 4\n[tracing]\ncapacity = 1\ntags.host = 'a'", ["cache.shards", "[tracing]"]],
  ['quota = 0\nplugins = []\n[security]\ncipher = "None"\naudit = "off"', []],
])("%j is accepted", (toml, ignored) => {
  expect(check(toml)).toEqual(ignored);
});

test.each([
  ["[security]\nca_path = 'a'", "a.toml:2: security.ca_path: unknown key; do you mean `security.ca-path`?"],
  ["[security]\nfirewall = true", "a.toml:2: security.firewall: unknown key; remove it"],
  ["[Securty]\nca-path = 'a'", "a.toml:1: Securty: unknown key; do you mean `security`?"],
  ["ca-path = 'a'", "a.toml:1: ca-path: unknown key; do you mean `security.ca-path`?"],
  ["[cache]\nalowed-names = []", "a.toml:2: cache.alowed-names: unknown key; do you mean `security.allowed-names`?"],
  ["[tracing.agent]\nca-path = 'a'", "a.toml:2: tracing.agent.ca-path: unknown key; do you mean `security.ca-path`?"],
  ["[tracing]\nCA_path = 'a'", "a.toml:2: tracing.CA_path: unknown key; do you mean `security.ca-path`?"],
  ["[tracing]\nhost = 'a'", "a.toml:2: tracing.host: unknown key; do you mean `host`?"],
  ["'security.ca-path' = 'a'", "write the key without quotes"],
  ["[[security]]\nca-path = 'a'", "a.toml:1: security: is a table of keys, such as security.ca-path"],
  ["security.cipher = 'aes'", 'a.toml:1: security.cipher: "aes" is not supported; encrypt the disk'],
  ["security.audit = 2\nplugins = ['p']", 'audit: 2 is not supported; remove the key; a.toml:2: plugins: ["p"] is not supported'],
  ["toString = 1", "toString: unknown key"],
])("%j is refused", (toml, message) => {
  expect(() => check(toml)).toThrow(message);
});
