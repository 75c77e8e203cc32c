import { causeText, isRecord } from "@skein/base";
import { errors } from "../errors.ts";
import { decodeFile, encodeFile, encodingOf } from "./encoding.ts";
import { type Ini, parseIni } from "./ini.ts";
import type { Tool } from "./tool.ts";

const fileBytesMax = 1024 * 1024;

export async function readIni(tool: Tool, path: string): Promise<Ini> {
  return parseIni(await readUserText(tool, path), path, (warning) => tool.terminal.stderr(`${warning[tool.language]}\n`));
}

export async function readUserText(tool: Tool, path: string, limitBytes = fileBytesMax): Promise<string> {
  const bytes = await tool.world.disk.readFile(path, { limitBytes }).catch((error: unknown) => {
    throw isRecord(error) && error["code"] === "ENOENT" ? errors.notFound(path) : errors.cannotOpen(path, causeText(error));
  });
  return decodeFile(bytes, encodingOf(tool.terminal.env), path);
}

export async function writeUserText(tool: Tool, path: string, content: string): Promise<void> {
  const bytes = encodeFile(content, encodingOf(tool.terminal.env));
  await tool.world.disk.writeFileAtomic(path, bytes, { mode: 0o640 }).catch((error: unknown) => {
    throw errors.cannotOpen(path, causeText(error));
  });
}
