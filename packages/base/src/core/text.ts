/** Users' text files are UTF-8. No other encoding is guessed, because a wrong guess would corrupt values silently. */
import { ConfigError } from "./config-problem.ts";

const utf8 = new TextDecoder("utf-8", { fatal: true });

/** Drops a byte-order mark and normalises line endings to `\n`. Throws a `ConfigError` that names the file. */
export function decodeText(bytes: Uint8Array, file: string, remedy = "save it as UTF-8"): string {
  try {
    return utf8.decode(bytes).replace(/\r\n?/g, "\n");
  } catch {
    throw new ConfigError([{ file, path: "", kind: "encoding", message: `the file is not valid UTF-8; ${remedy}` }]);
  }
}

/** `decodeText` for certificates and keys, which are often binary by mistake. */
export function decodePem(bytes: Uint8Array, file: string): string {
  return decodeText(bytes, file, "save it as PEM in UTF-8 (`openssl x509 -inform der` converts a DER certificate)");
}
