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
  "create asmfile <path> size <mb>": [text("create a file of zeros", "创建内容全为零的文件"), sized("create")],
  "alter asmfile <path> extend to <mb>": [text("enlarge a file", "扩展文件"), sized("grow")],
  "alter asmfile <path> truncate to <mb>": [text("shorten a file that is not open", "截断未打开的文件"), sized("truncate")],
  "delete asmfile <path>": [
    text("delete a file that is not open", "删除未打开的文件"),
    (session, values) => session.client.call("remove", { path: pathOf(session, values) }),
  ],
  pwd: [text("print the current directory", "显示当前目录"), ({ tool, folder }) => tool.say(folder)],
  "cd [<path>]": [
    text("change the current directory", "切换当前目录"),
    async (session, values) => {
      const path = resolvePath(values.one("path") || "+", session.folder);
      if ((await existingTreeAt(session, path))[0]?.isFolder === false) throw asmErrors.notFolder(path);
      session.folder = path;
    },
  ],
  "ls [-lr] [<path>]": [
    text("list files; -l adds sizes and times, -r subdirectories", "列出文件；-l 显示大小和时间，-r 包含子目录"),
    (session, values, flags) => listFiles(session, pathOf(session, values), flags),
  ],
  "find [<path>] <name>": [
    text("find files by name, with * and ?", "按名称查找文件，支持 * 和 ?"),
    async (session, values) => {
      for (const { path } of await existingTreeAt(session, pathOf(session, values)))
        if (isNamed(path, values.one("name"))) session.tool.say(path);
    },
  ],
  "mkdir [-p] <path>": [
    text("create a directory; -p also its parents", "创建目录；-p 同时创建上级目录"),
    async (session, values, flags) => {
      const path = pathOf(session, values);
      if (!flags.includes("p") && (await existingTreeAt(session, parentOf(path))).some((entry) => entry.path === path))
        throw asmErrors.exists(path);
      await session.client.call("makeFolder", { path });
    },
  ],
  "cp [-rf] <source> <target>": [
    text(
      "copy; a path that begins with / is on the host; -r copies directories, -f overwrites",
      "拷贝；以 / 开头的路径位于主机上；-r 拷贝目录，-f 覆盖",
    ),
    (session, values, flags) => copyTree(session, values.one("source"), values.one("target"), flags),
  ],
  "rm [-rf] <path>": [
    text(
      "delete files that are not open; -r deletes directories, -f ignores missing files",
      "删除未打开的文件；-r 删除目录，-f 忽略不存在的文件",
    ),
    async (session, values, flags) => {
      const entries = await matching(session, pathOf(session, values));
      if (entries.length === 0 && !flags.includes("f")) throw errors.notFound(pathOf(session, values));
      for (const { path } of entries) await session.client.call("remove", { path, isRecursive: flags.includes("r") });
    },
  ],
  "du [<paths...>]": [
    text("show the size of files and directories", "显示文件和目录的大小"),
    async (session, values) => {
      session.tool.say("SIZE\tPATH");
      for (const path of values.list("paths").map((each) => resolvePath(each, session.folder))) {
        const bytes = (await existingTreeAt(session, path)).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
        session.tool.say(`${shortSize(bytes)}\t${path}`);
      }
    },
  ],
  "check [<path>]": [
    text("show which disks hold a file, and compare its copies", "显示文件所在的磁盘，并比较各副本"),
    async (session, values) => {
      for (const { path, isFolder, runs } of await existingTreeAt(session, pathOf(session, values))) {
        if (isFolder) continue;
        await using file = await session.client.open(path);
        await file.compareCopies();
        session.tool.say(text(`${path}: OK`, `${path}: 正常`));
        for (const { sizeMb, copies } of runs)
          session.tool.say(`\t${sizeMb} AU: ${copies.map(({ disk, atMb }) => `disk ${disk} AU ${atMb}`).join(", ")}`);
      }
    },
  ],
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
