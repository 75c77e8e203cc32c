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
import { type CommandTable, helpOf, matchStatement, type Values } from "./statement.ts";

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

const commands: CommandTable<Run> = {
  "create emptyfile|emptydisk <path> size <mb>": [
    text("create a file, named *.asm, that serves as a disk", "创建用作磁盘的 *.asm 文件"),
    (tool, { one }) => createEmptyFile(tool, one("path"), Number(one("mb"))),
  ],
  "create dcrdisk <path> <name> [<mb>] [op_type=<flag>] [<force>]": [
    text("label an unused disk for the registry (DCR)", "将未使用的磁盘标记为 DCR 磁盘"),
    label("DCR"),
  ],
  "create votedisk <path> <name> [<mb>] [op_type=<flag>] [<force>]": [
    text("label an unused disk for heartbeats", "将未使用的磁盘标记为 VOTE 磁盘"),
    label("VOTE"),
  ],
  "create dcrvdisk <path> <name> [<mb>] [op_type=<flag>] [<force>]": [
    text("with mirrors: label an unused disk for both the registry and heartbeats", "镜像环境: 将未使用的磁盘标记为 DCRV 磁盘"),
    label("DCRV"),
  ],
  "create asmdisk <path> <name> [<mb>] [op_type=<flag>] [<force>]": [
    text(
      "label a disk for data; a disk of a disk group needs a stopped cluster and the word force",
      "标记数据磁盘；已属于磁盘组的磁盘须先停止集群并加 force",
    ),
    label("DATA"),
  ],
  "init dcrdisk <path> from <ini> [identified by <password>]": [
    text(
      "write the registry of a stopped cluster; without a password for ASMSYS, one is generated",
      "初始化已停止集群的 DCR；未指定 ASMSYS 密码时自动生成",
    ),
    (tool, { one }) =>
      withPassword(tool, "ASMSYS", new Secret(one("password")), (password) => initRegistry(tool, one("path"), one("ini"), password)),
  ],
  "init votedisk <path> from <ini>": [
    text("format the voting disk of a stopped cluster", "初始化已停止集群的 VOTE 磁盘"),
    (tool, { one }) => initVoting(tool, one("path"), one("ini")),
  ],
  "create system diskgroup asmdisk <paths...> attribute config=<ini> [, passwd=<password>]": [
    text("with mirrors: do both on 1, 3 or 5 DCRV disks", "镜像环境: 在 1、3 或 5 块 DCRV 磁盘上完成上述两项初始化"),
    (tool, { one, list }) =>
      withPassword(tool, "ASMSYS", new Secret(one("password")), (password) => createSystemGroup(tool, list("paths"), one("ini"), password)),
  ],
  "export dcrdisk|dcrvdisk <path> to <ini>": [
    text("write the registry to an ini file", "将 DCR 导出到 ini 文件"),
    (tool, { one, list }) => exportRegistry(tool, list("path"), one("ini")),
  ],
  "import dcrdisk|dcrvdisk <ini> to <paths...>": [
    text("change hosts, ports, timeouts or the OGUID of a stopped cluster", "修改已停止集群的主机、端口、超时或 OGUID"),
    (tool, { one, list }) => importRegistry(tool, list("paths"), one("ini")),
  ],
  "extend dcrdisk|dcrvdisk <paths...> from <ini>": [
    text("write a new node to the registry; extend node in dmcssm admits it", "将新节点写入 DCR，再由 dmcssm 的 extend node 加入集群"),
    (tool, { one, list }) => extendRegistry(tool, list("paths"), one("ini"), false),
  ],
  "extend dcrdisk|dcrvdisk <paths...> from <ini> check": [
    text("only check the file", "仅检查配置文件"),
    (tool, { one, list }) => extendRegistry(tool, list("paths"), one("ini"), true),
  ],
  "extend dcrdisk|dcrvdisk <paths...> cancel": [
    text("remove a new node that has not been admitted", "撤销尚未加入集群的新节点"),
    (tool, { list }) => cancelExtension(tool, list("paths")),
  ],
  "check|check_grp dcrdisk|dcrvdisk <paths...>": [
    text("check that the registry is intact", "检查 DCR 是否完好"),
    (tool, { list }) => checkRegistry(tool, list("paths")),
  ],
  "clear dcrdisk|dcrvdisk err_ep_arr <paths...> <group>": [
    text("mark all nodes of a group as OK in a stopped cluster", "将已停止集群中指定组的所有节点置为 OK"),
    (tool, { one, list }) => clearErrors(tool, list("paths"), one("group")),
  ],
  "recover dcrvdisk <dirs...>": [
    text("with mirrors: copy the registry to a new DCRV disk", "镜像环境: 将 DCR 复制到新的 DCRV 磁盘"),
    (tool, values) => recoverSystemGroup(tool, folders(values)),
  ],
  "listdisks <dirs...>": [
    text("list the disks in these directories", "列出目录中的磁盘"),
    (tool, values) => listDisks(tool, folders(values)),
  ],
  help: [text("print this list", "显示帮助信息"), async (tool) => tool.say(helpOf(commands, tool.language))],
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
  for (const [form, [, run]] of Object.entries(commands)) {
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
