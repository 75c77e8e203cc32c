import { keysIn, type UnsupportedKey } from "@skein/base";

const encryption = { advice: "put the data folder on an encrypted disk" };

/** What upstream PD and TiKV offer under `[security]`, and neither server does here. */
export const unsupportedSecurityKeys: Readonly<Record<string, UnsupportedKey>> = {
  "security.redact-info-log": { off: false, advice: "logs may show keys, so restrict who can read them" },
  "security.encryption.data-encryption-method": { off: "plaintext", ...encryption },
  ...Object.fromEntries(
    keysIn("security.encryption", "master-key previous-master-key").flatMap((table) => [
      [`${table}.type`, { off: "plaintext", ...encryption }],
      ...keysIn(table, "path key-id region endpoint vendor").map((key) => [key, { off: "", ...encryption }] as const),
    ]),
  ),
};
