/** Files that a program reads before it has its World: its configuration, and the certificates that this names. */
import { readFileSync } from "node:fs";
import { decodePem, decodeText } from "../core/text.ts";

/** Throws Node's error if the file is missing, and a `ConfigError` if it is not text. */
export function readTextFile(path: string): string {
  return decodeText(readFileSync(path), path);
}

export function readPemFile(path: string): string {
  return decodePem(readFileSync(path), path);
}
