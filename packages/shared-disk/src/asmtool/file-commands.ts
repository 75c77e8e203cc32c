import { posix } from "node:path";
import { type Entry, megabyte } from "../asm/core/catalog.ts";
import { parentOf, resolvePath } from "../asm/core/paths.ts";
import { asmErrors } from "../asm/errors.ts";
import type { Values } from "../asmcmd/statement.ts";
import { errors } from "../errors.ts";
import { text } from "../text.ts";
import { copyTree } from "./copy-tree.ts";
import { type Commands, existingTreeAt, pathOf, type Session, treeAt } from "./session.ts";

const sized = (call: "create" | "grow" | "truncate") => (session: Session, values: Values) =>
  session.client.call(call, { path: pathOf(session, values), sizeBytes: Number(values.one("mb")) * megabyte });

export const fileCommands: Commands = {
  "create asmfile <path> size <mb>": sized("create"),
  "alter asmfile <path> extend to <mb>": sized("grow"),
  "alter asmfile <path> truncate to <mb>": sized("truncate"),
  "delete asmfile <path>": (session, values) => session.client.call("remove", { path: pathOf(session, values) }),
  pwd: ({ tool, folder }) => tool.say(folder),
  "cd [<path>]": async (session, values) => {
    const path = resolvePath(values.one("path") || "+", session.folder);
    if ((await existingTreeAt(session, path))[0]?.isFolder === false) throw asmErrors.notFolder(path);
    session.folder = path;
  },
  "ls [-lr] [<path>]": (session, values, flags) => listFiles(session, pathOf(session, values), flags),
  "find [<path>] <name>": async (session, values) => {
    for (const { path } of await existingTreeAt(session, pathOf(session, values)))
      if (isNamed(path, values.one("name"))) session.tool.say(path);
  },
  "mkdir [-p] <path>": async (session, values, flags) => {
    const path = pathOf(session, values);
    if (!flags.includes("p") && (await existingTreeAt(session, parentOf(path))).some((entry) => entry.path === path))
      throw asmErrors.exists(path);
    await session.client.call("makeFolder", { path });
  },
  "cp [-rf] <source> <target>": (session, values, flags) => copyTree(session, values.one("source"), values.one("target"), flags),
  "rm [-rf] <path>": async (session, values, flags) => {
    const entries = await matching(session, pathOf(session, values));
    if (entries.length === 0 && !flags.includes("f")) throw errors.notFound(pathOf(session, values));
    for (const { path } of entries) await session.client.call("remove", { path, isRecursive: flags.includes("r") });
  },
  "du [<paths...>]": async (session, values) => {
    session.tool.say("SIZE\tPATH");
    for (const path of values.list("paths").map((each) => resolvePath(each, session.folder))) {
      const bytes = (await existingTreeAt(session, path)).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
      session.tool.say(`${shortSize(bytes)}\t${path}`);
    }
  },
  "check [<path>]": async (session, values) => {
    for (const { path, isFolder, runs } of await existingTreeAt(session, pathOf(session, values))) {
      if (isFolder) continue;
      await using file = await session.client.open(path);
      await file.compareCopies();
      session.tool.say(text(`${path}: OK`, `${path}: 正常`));
      for (const { sizeMb, copies } of runs)
        session.tool.say(`\t${sizeMb} AU: ${copies.map(({ disk, atMb }) => `disk ${disk} AU ${atMb}`).join(", ")}`);
    }
  },
};

export async function listFiles(session: Session, path: string, flags: string): Promise<void> {
  const { tool } = session;
  const isDeep = flags.includes("r");
  const isShown = (entry: Entry) => (entry.path === path ? !entry.isFolder : isDeep || parentOf(entry.path) === path);
  const entries = /[*?]/.test(path) ? await matching(session, path) : (await existingTreeAt(session, path)).filter(isShown);
  tool.say(`${path}\n${path === "+" && !isDeep ? "disk groups" : "files"} total [${entries.length}]......`);
  for (const [index, entry] of entries.entries()) {
    const details = `\t${entry.isFolder ? "dir" : `size: ${entry.sizeBytes}`}\tcreate_time: ${tool.localTime(entry.createdMs).slice(0, 19)}`;
    tool.say(`NO.${index + 1} \t name: ${isDeep ? entry.path : posix.basename(entry.path.slice(1))}${flags.includes("l") ? details : ""}`);
  }
}

async function matching(session: Session, pattern: string): Promise<Entry[]> {
  const folder = parentOf(pattern);
  return (await treeAt(session, folder)).filter(({ path }) => parentOf(path) === folder && isNamed(path, posix.basename(pattern)));
}

/** Only `*` and `?` are special. */
function isNamed(path: string, pattern: string): boolean {
  const source = pattern
    .replace(/[.+^${}()|[\]\\]/g, "\\$&")
    .replace(/\*+/g, ".*")
    .replaceAll("?", ".");
  return new RegExp(`^${source}$`, "u").test(posix.basename(path));
}

function shortSize(bytes: number): string {
  const power = [3, 2, 1].find((each) => bytes >= 1024 ** each) ?? 0;
  return `${Number((bytes / 1024 ** power).toFixed(2))}${["", "K", "M", "G"][power]}`;
}
