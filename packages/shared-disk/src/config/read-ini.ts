import { isUtf8 } from "node:buffer";
import { causeText, isRecord, withoutUtf16 } from "@skein/base";
import { errors } from "../errors.ts";
import type { Environment } from "../text.ts";
import { type Ini, parseIni } from "./ini.ts";
import type { Tool } from "./tool.ts";

const fileBytesMax = 1024 * 1024;

export async function readIni(tool: Tool, path: string): Promise<Ini> {
  return parseIni(await readUserText(tool, path), path, (warning) => tool.terminal.stderr(`${warning[tool.language]}\n`));
}

/** Bytes that cannot be decoded become U+FFFD, which is harmless in a comment; parsers refuse it elsewhere. */
export async function readUserText(tool: Tool, path: string, limitBytes = fileBytesMax): Promise<string> {
  const read = await tool.world.disk.readFile(path, { limitBytes }).catch((error: unknown) => {
    throw isRecord(error) && error["code"] === "ENOENT" ? errors.notFound(path) : errors.cannotOpen(path, causeText(error));
  });
  const bytes = withoutUtf16(read);
  // The tools write UTF-8 whatever the setting, and must be able to read their own files.
  return new TextDecoder(namesGbk(tool.terminal.env) && !isUtf8(bytes) ? "gb18030" : "utf-8").decode(bytes);
}

export async function writeUserText(tool: Tool, path: string, content: string): Promise<void> {
  await tool.world.disk.writeFileAtomic(path, content, { mode: 0o640 }).catch((error: unknown) => {
    throw errors.cannotOpen(path, causeText(error));
  });
}

function namesGbk(env: Environment): boolean {
  return /gb(k|2312|18030)/i.test(env["DM_INI_ENCODING"] || env["LC_ALL"] || env["LC_CTYPE"] || env["LANG"] || "");
}
