/**
 * Replaces `ssl-ca: /path` in a source or task file with the file's contents, since masters and workers cannot read the user's disk. Line
 * numbers are preserved for error messages.
 */
import { decodePem, type World } from "@skein/base";
import { isScalar, LineCounter, type Pair, parseDocument, type Scalar, visit } from "yaml";
import { dmErrors } from "../errors.ts";
import { openError } from "./files.ts";

interface Edit {
  readonly from: number;
  readonly to: number;
  readonly text: string;
}

const fileBytesMax = 4 * 1024 * 1024;

/** Throws 20002 for an unreadable file, naming the key that refers to it. */
export async function withTlsContents(world: World, text: string, path: string): Promise<string> {
  // Most files have none. Invalid files are reported later by their reader.
  if (!/ssl-(?:ca|cert|key)/.test(text)) return text;
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines, merge: true });
  if (document.errors.length > 0) return text;
  const asked: { readonly key: Scalar; readonly value: Scalar; readonly content: Pair | undefined }[] = [];
  visit(document, {
    Map: (_at, map) => {
      const pairOf = (name: string) => map.items.find(({ key }) => isScalar(key) && key.value === name);
      for (const name of ["ssl-ca", "ssl-cert", "ssl-key"]) {
        const pair = pairOf(name);
        const content = pairOf(`${name}-base64`);
        if (pair === undefined || !isScalar(pair.key) || !isScalar(pair.value) || textOf(pair.value) === "") continue;
        if (content === undefined || textOf(content.value) === "") asked.push({ key: pair.key, value: pair.value, content });
      }
    },
  });
  const edits: Edit[] = [];
  for (const { key, value, content } of asked) {
    const [keyStart = 0, keyEnd = 0] = key.range ?? [];
    const [valueStart = 0, valueEnd = 0] = value.range ?? [];
    const name = textOf(key);
    const file = textOf(value);
    let base64: string;
    try {
      base64 = Buffer.from(decodePem(await world.disk.readFile(file, { limitBytes: fileBytesMax }), file)).toString("base64");
    } catch (error) {
      throw dmErrors.configMissingFile([`the file of \`${name}\` at ${path}:${lines.linePos(keyStart).line}: ${openError(file, error)}`]);
    }
    if (content === undefined)
      edits.push({ from: keyStart, to: keyEnd, text: `${name}-base64` }, { from: valueStart, to: valueEnd, text: base64 });
    else if (isScalar(content.value)) {
      const [from = 0, to = 0] = content.value.range ?? [];
      edits.push({ from: valueStart, to: valueEnd, text: '""' }, { from, to, text: from === to ? ` ${base64}` : base64 });
    }
  }
  return edits
    .sort((a, b) => b.from - a.from)
    .reduce((result, edit) => `${result.slice(0, edit.from)}${edit.text}${result.slice(edit.to)}`, text);
}

function textOf(node: unknown): string {
  return isScalar(node) && typeof node.value === "string" ? node.value : "";
}
