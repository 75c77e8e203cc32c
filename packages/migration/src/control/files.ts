/** Files that commands read, with TiDB DM's texts for what is wrong with them. */
import { causeText, decodeText, readYaml, Type, type World } from "@skein/base";
import { dmErrors } from "../errors.ts";
import { ControlError } from "./command.ts";

export async function fileText(world: World, path: string): Promise<string> {
  let bytes: Uint8Array;
  try {
    bytes = await world.disk.readFile(path, { limitBytes: 16 * 1024 * 1024 });
  } catch (error) {
    throw new ControlError(`error in get file content: ${openError(path, error)}`);
  }
  return textOfFile(bytes, path);
}

/** Throws a coded error when the bytes are not text. */
export function textOfFile(bytes: Uint8Array, path: string): string {
  try {
    return decodeText(bytes, path);
  } catch (error) {
    throw dmErrors.configMissingFile([causeText(error)]);
  }
}

/** `open x: no such file or directory` */
export function openError(path: string, error: unknown): string {
  const { code, message } = error as { readonly code?: string; readonly message?: string };
  const why: Record<string, string> = { ENOENT: "no such file or directory", EACCES: "permission denied", EISDIR: "is a directory" };
  return `open ${path}: ${(code !== undefined && why[code]) || message || String(error)}`;
}

const nameShape = Type.Object({ name: Type.String({ default: "" }) });

/** Accepts a task name or a task file. An unreadable path is treated as a name. */
export async function taskName(world: World, argument: string): Promise<string> {
  if (!/\.ya?ml$/i.test(argument)) return argument;
  try {
    return readYaml(nameShape, await fileText(world, argument), argument).name || argument;
  } catch (error) {
    // the file exists but is not text, so its path is not a task name
    if (dmErrors.configMissingFile.is(error)) throw error;
    return argument;
  }
}
