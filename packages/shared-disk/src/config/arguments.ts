/** Command lines of the form `KEYWORD=value -SWITCH`, in any letter case. */
import { errors } from "../errors.ts";
import { type Text, text } from "../text.ts";
import type { Tool } from "./tool.ts";

export interface Usage<Key extends string> {
  readonly program: string;
  /** In upper case, each with its line of help. Switches such as `-NOCONSOLE` are listed too; their value is "". */
  readonly keywords: Readonly<Record<Key, Text>>;
  /** The keyword that a bare value stands for. */
  readonly positional?: NoInfer<Key>;
}

export interface Arguments<Key extends string> {
  has(key: Key): boolean;
  optional(key: Key): string | undefined;
  required(key: Key): string;
}

/** Null if the user asked for help, which has then been printed. */
export function readArguments<Key extends string>(tool: Tool, usage: Usage<Key>): Arguments<Key> | null {
  if (tool.argv.some((word) => /^(-{0,2}help|-h)$/i.test(word))) {
    printUsage(tool, usage);
    return null;
  }
  const values = new Map<string, string>();
  for (const word of tool.argv) {
    const [name = "", ...rest] = word.split("=");
    const isKeyword = Object.hasOwn(usage.keywords, name.toUpperCase());
    const isBare = rest.length === 0 && !word.startsWith("-");
    const key = isKeyword ? name.toUpperCase() : usage.positional;
    if (key === undefined || !(isKeyword || isBare) || values.has(key)) throw errors.badArgument(name);
    values.set(key, isKeyword ? rest.join("=") : word);
  }
  return {
    has: (key) => values.has(key),
    optional: (key) => values.get(key),
    required: (key) => {
      const value = values.get(key);
      if (!value) throw errors.missingArgument(key);
      return value;
    },
  };
}

function printUsage(tool: Tool, { program, keywords }: Usage<string>): void {
  tool.say(text(`Usage: ${program} KEYWORD=value ...\n`, `格式: ${program} KEYWORD=value ...\n`));
  for (const [key, help] of Object.entries({ ...keywords, HELP: text("print this help", "打印帮助信息") }))
    tool.say(`${key.padEnd(16)}${help[tool.language]}`);
}
