import type { AsmClient } from "../asm/asm-client.ts";
import type { Entry } from "../asm/core/catalog.ts";
import { groupNameOf, isWithin, resolvePath } from "../asm/core/paths.ts";
import type { CommandTable, Values } from "../asmcmd/statement.ts";
import type { Tool } from "../config/tool.ts";
import { errors } from "../errors.ts";

export interface Session {
  readonly tool: Tool;
  client: AsmClient;
  folder: string;
}

export type Commands = CommandTable<(session: Session, values: Values, flags: string) => Promise<void> | void>;

export function pathOf({ folder }: Session, values: Values): string {
  return resolvePath(values.one("path"), folder);
}

/** The entry at `path` and all below it, parents first. Empty if there is none. */
export async function treeAt({ client }: Session, path: string): Promise<Entry[]> {
  const groups = path === "+" ? await client.groups() : [await client.call("catalog", { group: groupNameOf(path) })];
  const entries = groups.flatMap((group) => group.entries).filter((entry) => isWithin(entry.path, path));
  return entries.toSorted((a, b) => (a.path < b.path ? -1 : 1));
}

export async function existingTreeAt(session: Session, path: string): Promise<Entry[]> {
  const tree = await treeAt(session, path);
  if (tree.length === 0 && path !== "+") throw errors.notFound(path);
  return tree;
}
