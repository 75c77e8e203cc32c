/** Looks up and removes the database's files in ASM. */
import type { AsmClient } from "../asm/asm-client.ts";
import type { Entry } from "../asm/core/catalog.ts";
import { findEntry, groupNameOf, resolvePath } from "../asm/core/paths.ts";

export async function findFile(files: AsmClient, written: string): Promise<Entry | undefined> {
  const path = resolvePath(written);
  return findEntry(await files.call("catalog", { group: groupNameOf(path) }), path);
}

export async function removeIfPresent(files: AsmClient, path: string): Promise<void> {
  if (await findFile(files, path)) await files.call("remove", { path });
}

/** The files whose paths are `prefix`, a number and an extension, in the order of their names. */
export async function numberedFiles(files: AsmClient, prefix: string): Promise<string[]> {
  const start = resolvePath(prefix);
  const { entries } = await files.call("catalog", { group: groupNameOf(start) });
  const paths = entries.map(({ path }) => path).filter((path) => path.startsWith(start) && /^[\d_]+\.\w+$/.test(path.slice(start.length)));
  return paths.toSorted();
}

export async function keepNewest(files: AsmClient, prefix: string, count: number): Promise<void> {
  for (const path of (await numberedFiles(files, prefix)).slice(0, -count)) await files.call("remove", { path });
}
