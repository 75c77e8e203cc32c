import { wordsOf } from "../config/console.ts";
import type { Language, Text } from "../text.ts";

/** A console's commands by their forms, each with its line of help. The first form that matches is run. */
export type CommandTable<Run> = Readonly<Record<string, readonly [about: Text, run: Run]>>;

export function helpOf(commands: CommandTable<unknown>, language: Language): string {
  return [...Object.entries(commands).map(([form, [about]]) => `${form}\n    ${about[language]}`), "exit"].join("\n");
}

/** The values of a statement, by the placeholders of its form. Those of an absent optional part are "". */
export interface Values {
  readonly one: (name: string) => string;
  readonly list: (name: string) => string[];
}

/**
 * Matches a statement against a form as `help` prints it: keywords, `<value>`, `<list...>` and `[optional parts]`.
 * Null if it does not match.
 */
export function matchStatement(form: string, statement: string): Values | null {
  // Each word becomes one token without blanks. A quoted word keeps its quote, so it never equals a keyword.
  const tokens = wordsOf(statement).map(({ text, isQuoted }) => ` ${isQuoted ? `'${encodeURIComponent(text)}` : text}`);
  const match = new RegExp(`^${(form.match(/[[\],=]|[^\s[\],=]+/g) ?? []).map(patternOf).join("")}$`, "i").exec(tokens.join(""));
  if (match === null) return null;
  const decode = (token: string) => (token.startsWith("'") ? decodeURIComponent(token.slice(1)) : token);
  const list = (name: string) => (match.groups?.[name] ?? "").split(" , ").map(decode);
  return { list, one: (name) => list(name).join() };
}

function patternOf(part: string): string {
  if (part === "[") return "(?:";
  if (part === "]") return ")?";
  const [, name, dots] = /^<(\w+)(\.\.\.)?>$/.exec(part) ?? [];
  if (name === undefined) return ` (?:${part})`;
  const value = { mb: "\\d{1,9}", flag: "[01]", force: "force" }[name] ?? "(?:'[^ ]+|[^ ,=']+)";
  return ` (?<${name}>${value}${dots ? `(?: , ${value})*` : ""})`;
}
