/** Parses YAML and JSON and records where each value is. Keys are kept as strings, exactly as written. */
import { type Alias, type Document, isAlias, isCollection, isMap, isScalar, isSeq, LineCounter, type Node, parseDocument } from "yaml";
import { type ConfigDocument, joinPath, lowerFirst, type Place } from "./config-document.ts";
import { ConfigError, type ConfigProblem } from "./core/config-problem.ts";
import { isSecretKey } from "./core/config-values.ts";
import { isTypographicallyQuoted, oddSignHint } from "./core/odd-signs.ts";

/** Total for all aliases: a few lines could otherwise expand to billions of nodes. */
const aliasedNodesMax = 20_000;
const aliasDepthMax = 50;
/** The parser would take minutes to reject deeply nested lists. */
const depthMax = 500;
/** The parser's own messages quote the value. */
const unreadableSecret = "cannot be read; put it in single quotes";

export function yamlDocument(text: string, file: string): ConfigDocument {
  if (isTooDeep(text)) throw new ConfigError([{ file, path: "", kind: "syntax", message: `more than ${depthMax} levels of nesting` }]);
  const lines = new LineCounter();
  const document = parseDocument(text, { uniqueKeys: isSameKey, prettyErrors: false, version: "1.2", merge: true, lineCounter: lines });
  const refuse = (line: number, path: string, message: string): never => {
    throw new ConfigError([{ file, line, path, kind: "syntax", message } satisfies ConfigProblem]);
  };
  // an unknown tag would swallow part of the value: `!pw` would be empty
  const problem = document.errors[0] ?? document.warnings.find(({ code }) => code === "TAG_RESOLVE_FAILED");
  if (problem !== undefined) {
    const { line } = lines.linePos(problem.pos[0]);
    if (problem.code === "MULTIPLE_DOCS") refuse(line, "", "`---` starts a second document; put each in its own file");
    if (problem.code === "DUPLICATE_KEY")
      refuse(line, "", `keys must be unique, but ${/^[^:,}\n]{0,100}/.exec(text.slice(problem.pos[0]))?.[0]} is given twice; keep one`);
    const [, key = ""] = /([\w-]+)["']?:\s*[|>]?$/.exec(text.slice(Math.max(0, problem.pos[0] - 100), problem.pos[0])) ?? [];
    if (isSecretKey(key)) refuse(line, "", `the value of ${key} ${unreadableSecret}`);
    refuse(line, "", `${lowerFirst(problem.message)}${quotesHint(text.slice(problem.pos[0])) || oddSignHint(text, line)}`);
  }
  const walk = new Walk(document, (node) => lines.linePos(node.range?.[0] ?? 0).line, refuse);
  const value = walk.valueOf(document.contents, "");
  return { file, value, hasLists: true, placeOf: (path) => walk.places.get(path) };
}

/** Counts only brackets and dashes. No real file comes close to the limit, whatever its strings contain. */
function isTooDeep(text: string): boolean {
  let depth = 0;
  for (const [sign] of text.matchAll(/[[\]{}]/g)) {
    depth = sign === "[" || sign === "{" ? depth + 1 : Math.max(0, depth - 1);
    if (depth > depthMax) return true;
  }
  return new RegExp(`(?:[-?] ){${depthMax + 1}}`).test(text);
}

/** `01` and `1` are two names. */
function isSameKey(a: unknown, b: unknown): boolean {
  return a === b || (isScalar(a) && isScalar(b) && a.source === b.source);
}

class Walk {
  readonly places = new Map<string, Place>();
  readonly #document: Document.Parsed;
  readonly #lineOf: (node: Node) => number;
  readonly #refuse: (line: number, path: string, message: string) => never;
  #aliasedNodes = 0;
  #aliasDepth = 0;

  constructor(document: Document.Parsed, lineOf: (node: Node) => number, refuse: (line: number, path: string, message: string) => never) {
    this.#document = document;
    this.#lineOf = lineOf;
    this.#refuse = refuse;
  }

  /** `line`: of the key, which is where a person looks for the value. */
  valueOf(node: unknown, path: string, line?: number): unknown {
    if (isAlias(node)) return this.#throughAlias(node, path, (target) => this.valueOf(target, path, line ?? this.#lineOf(node)));
    if (!isScalar(node) && !isCollection(node)) return null;
    const at = line ?? this.#lineOf(node);
    if (this.#aliasDepth > 0 && ++this.#aliasedNodes > aliasedNodesMax) this.#refuse(at, path, "the aliases expand to too much data");
    this.places.set(path, { line: at });
    if (isSeq(node)) return node.items.map((item, index) => this.valueOf(item, joinPath(path, index)));
    if (isMap(node)) return this.#fill({}, node, path);
    if (!isScalar(node)) return null;
    const { value, source } = node;
    if (node.type === "PLAIN" && typeof value === "string" && isTypographicallyQuoted(value))
      this.#refuse(at, path, `has typographic quotes, which would become part of the value: write "`);
    if (typeof value === "string" || source === undefined) return value;
    this.places.set(path, { line: at, typed: source });
    const isWide = typeof value === "number" && Number.isInteger(value) && !Number.isSafeInteger(value) && /^[-+]?\d+$/.test(source);
    return isWide ? BigInt(source.replace("+", "")) : value;
  }

  /** A table's own keys override merged ones, and earlier merges override later ones. */
  #fill(table: Record<string, unknown>, node: unknown, path: string): Record<string, unknown> {
    if (isAlias(node)) return this.#throughAlias(node, path, (target) => this.#fill(table, target, path));
    if (!isMap(node)) return this.#refuse(isScalar(node) ? this.#lineOf(node) : 1, joinPath(path, "<<"), "can only merge a table");
    const merged: unknown[] = [];
    for (const { key, value } of node.items) {
      if (isScalar(key) && key.source === "<<" && key.type === "PLAIN") {
        merged.push(...(isSeq(value) ? value.items : [value]));
        continue;
      }
      const name = isScalar(key) ? (key.source ?? String(key.value)) : String(key);
      if (Object.hasOwn(table, name)) continue;
      if (isSecretKey(name) && isScalar(value) && value.value === null && /^\S/.test(value.comment ?? ""))
        this.#refuse(
          this.#lineOf(key as Node),
          joinPath(path, name),
          "has no value, because # starts a comment; quote strings that contain #",
        );
      const each = this.valueOf(value, joinPath(path, name), this.#lineOf(key as Node));
      if (each === null) this.places.set(joinPath(path, name), { line: this.#lineOf(key as Node) });
      Object.defineProperty(table, name, { value: each, enumerable: true, configurable: true, writable: true });
    }
    for (const each of merged) this.#fill(table, each, path);
    return table;
  }

  #throughAlias<T>(alias: Alias, path: string, use: (target: unknown) => T): T {
    if (++this.#aliasDepth > aliasDepthMax) this.#refuse(this.#lineOf(alias), path, "the alias refers to itself");
    const target = alias.resolve(this.#document);
    if (target === undefined && isSecretKey(path)) this.#refuse(this.#lineOf(alias), path, unreadableSecret);
    if (target === undefined)
      this.#refuse(this.#lineOf(alias), path, `\`*${alias.source}\` is an undefined alias${quotesHint(`*${alias.source}`)}`);
    const result = use(target);
    this.#aliasDepth--;
    return result;
  }
}

/** A value that starts with a YAML indicator was most likely meant as a string. */
function quotesHint(source: string): string {
  const word = /^(?!```)[*&!%@`][^\s,\]}]*/.exec(source)?.[0];
  return word === undefined ? "" : `; a string that starts with ${word.charAt(0)} needs quotes: write ${JSON.stringify(word)}`;
}
