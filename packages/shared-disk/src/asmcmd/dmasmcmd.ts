import { Secret } from "@skein/base";
import { readArguments } from "../config/arguments.ts";
import { runConsole, withoutPasswords } from "../config/console.ts";
import type { Tool } from "../config/tool.ts";
import { withPassword } from "../dcr/password.ts";
import { errors } from "../errors.ts";
import { text } from "../text.ts";
import { createEmptyFile, labelDisk, listDisks } from "./disk-commands.ts";
import { createSystemGroup, initRegistry, initVoting, recoverSystemGroup } from "./init-commands.ts";
import { cancelExtension, checkRegistry, clearErrors, exportRegistry, extendRegistry, importRegistry } from "./registry-commands.ts";
import { matchStatement, type Values } from "./statement.ts";

type Run = (tool: Tool, values: Values) => Promise<void>;

const keywords = {
  SCRIPT_FILE: text("run this script instead of standard input", "要执行的脚本文件"),
  RET_FLAG: text("1: stop with status 1 at the first failure", "1: 出错时立即以状态 1 退出"),
  DFS_INI: text("no effect", "无作用"),
};

const label =
  (kind: Parameters<typeof labelDisk>[1]["kind"]): Run =>
  (tool, { one }) =>
    labelDisk(tool, {
      kind,
      path: one("path"),
      name: one("name"),
      sizeMb: one("mb") ? Number(one("mb")) : undefined,
      isOldFormat: one("flag") === "1",
      isForced: one("force") !== "",
    });

const folders = ({ one }: Values) => one("dirs").split(/\s*,\s*/);

const commands: Readonly<Record<string, Run>> = {
  "create emptyfile|emptydisk <path> size <mb>": (tool, { one }) => createEmptyFile(tool, one("path"), Number(one("mb"))),
  "create dcrdisk <path> <name> [<mb>] [op_type=<flag>] [<force>]": label("DCR"),
  "create votedisk <path> <name> [<mb>] [op_type=<flag>] [<force>]": label("VOTE"),
  "create dcrvdisk <path> <name> [<mb>] [op_type=<flag>] [<force>]": label("DCRV"),
  "create asmdisk <path> <name> [<mb>] [op_type=<flag>] [<force>]": label("DATA"),
  "init dcrdisk <path> from <ini> [identified by <password>]": (tool, { one }) =>
    withPassword(tool, "ASMSYS", new Secret(one("password")), (password) => initRegistry(tool, one("path"), one("ini"), password)),
  "init votedisk <path> from <ini>": (tool, { one }) => initVoting(tool, one("path"), one("ini")),
  "create system diskgroup asmdisk <paths...> attribute config=<ini> [, passwd=<password>]": (tool, { one, list }) =>
    withPassword(tool, "ASMSYS", new Secret(one("password")), (password) => createSystemGroup(tool, list("paths"), one("ini"), password)),
  "export dcrdisk|dcrvdisk <path> to <ini>": (tool, { one, list }) => exportRegistry(tool, list("path"), one("ini")),
  "import dcrdisk|dcrvdisk <ini> to <paths...>": (tool, { one, list }) => importRegistry(tool, list("paths"), one("ini")),
  "extend dcrdisk|dcrvdisk <paths...> from <ini>": (tool, { one, list }) => extendRegistry(tool, list("paths"), one("ini"), false),
  "extend dcrdisk|dcrvdisk <paths...> from <ini> check": (tool, { one, list }) => extendRegistry(tool, list("paths"), one("ini"), true),
  "extend dcrdisk|dcrvdisk <paths...> cancel": (tool, { list }) => cancelExtension(tool, list("paths")),
  "check|check_grp dcrdisk|dcrvdisk <paths...>": (tool, { list }) => checkRegistry(tool, list("paths")),
  "clear dcrdisk|dcrvdisk err_ep_arr <paths...> <group>": (tool, { one, list }) => clearErrors(tool, list("paths"), one("group")),
  "recover dcrvdisk <dirs...>": (tool, values) => recoverSystemGroup(tool, folders(values)),
  "listdisks <dirs...>": (tool, values) => listDisks(tool, folders(values)),
  help: async (tool) => tool.say([...Object.keys(commands), "exit"].join("\n")),
};

/** Also dmasmcmdm: a disk's label says whether it is mirrored. */
export async function runDmasmcmd(tool: Tool): Promise<number> {
  const args = readArguments(tool, { program: "dmasmcmd", keywords, positional: "SCRIPT_FILE" });
  if (args === null) return 0;
  const scriptFile = args.optional("SCRIPT_FILE");
  tool.openLog("dmasmcmd", scriptFile);
  tool.say("DMASMCMD V8");
  const end = await runConsole(tool, {
    prompt: "ASM>",
    scriptFile,
    isTimed: true,
    stopsOnFailure: args.optional("RET_FLAG") === "1",
    run: (statement) => runStatement(tool, statement),
    failureLine: ({ code, text }, statement) => `${titleOf(statement)} failed,code:${code},desc:${text[tool.language]}`,
  });
  return end === "failure" ? 1 : 0;
}

async function runStatement(tool: Tool, statement: string): Promise<void> {
  for (const [form, run] of Object.entries(commands)) {
    const values = matchStatement(form, statement);
    if (values === null) continue;
    await run(tool, values);
    if (!/^(create|init|listdisks|help)/.test(form)) tool.say(`${titleOf(statement)} success`);
    return;
  }
  throw errors.syntax(withoutPasswords(statement));
}

/** `ASMCMD import DCRDISK` */
function titleOf(statement: string): string {
  const [, verb = "", object = ""] = /^(\w*)\s*(\w*)/.exec(statement) ?? [];
  return `ASMCMD ${verb.toLowerCase()} ${object.toUpperCase()}`.trimEnd();
}
