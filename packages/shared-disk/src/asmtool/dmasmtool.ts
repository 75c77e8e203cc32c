import { Secret } from "@skein/base";
import { type AsmClient, connectOnceStarted } from "../asm/asm-client.ts";
import { asmErrors } from "../asm/errors.ts";
import { helpOf, matchStatement } from "../asmcmd/statement.ts";
import { type Arguments, readArguments } from "../config/arguments.ts";
import { runConsole, withoutPasswords } from "../config/console.ts";
import { type DcrIni, dcrIniOf } from "../config/dcr-ini.ts";
import { readIni } from "../config/read-ini.ts";
import type { Tool } from "../config/tool.ts";
import { asmsysPassword } from "../dcr/password.ts";
import { changePassword, readRegistry } from "../dcr/read-registry.ts";
import { errors } from "../errors.ts";
import { text } from "../text.ts";
import { fileCommands } from "./file-commands.ts";
import { groupCommands } from "./group-commands.ts";
import { testIo } from "./io-test.ts";
import type { Commands, Session } from "./session.ts";
import { Spool } from "./spool.ts";

const keywords = {
  DCR_INI: text("the path of dmdcr.ini", "dmdcr.ini 的路径"),
  HOST: text("the host of another node's ASM server", "其他节点 ASM 服务器的地址"),
  PORT_NUM: text("its port", "其端口号"),
  USERID: text(
    "ASMSYS/password, or ASMSYS with DM_PASSWORD; required with HOST",
    "ASMSYS/密码，或 ASMSYS 加 DM_PASSWORD；指定 HOST 时必填",
  ),
  SCRIPT_FILE: text("read the commands from this file", "从该文件读取命令"),
  RET_FLAG: text("1: stop at the first failure, with exit code 1", "1: 出错即退出，返回码为 1"),
};

const flagsPattern = / \[-(\w+)\]/;

export async function runDmasmtool(plain: Tool): Promise<number> {
  await using spool = new Spool(plain);
  const { tool } = spool;
  const args = readArguments(tool, { program: "dmasmtool", keywords, positional: "DCR_INI" });
  if (args === null) return 0;
  tool.say("DMASMTOOL V8");
  const ini = dcrIniOf(await readIni(tool, args.required("DCR_INI")));
  tool.openLog("dmasmtool", ini.file);
  const session: Session = { tool, client: await logIn(tool, ini, args), folder: "+" };
  await using resources = new AsyncDisposableStack();
  resources.defer(() => session.client[Symbol.asyncDispose]());
  const commands: Commands = {
    ...groupCommands,
    ...fileCommands,
    "iotest [diskgroup=<group>] [asmfile=<path>] [size=<mb>]": [
      text("measure sequential and random I/O on a temporary file", "用临时文件测试顺序和随机 I/O"),
      testIo,
    ],
    "spool off": [text("stop copying the output", "停止保存输出"), () => spool.stop()],
    "spool <file> [<mode>]": [
      text(
        "copy the output to a file on the host; the mode is create, replace or append",
        "将输出保存到主机上的文件；mode 为 create、replace 或 append",
      ),
      (_, values) => spool.start(values.one("file"), values.one("mode")),
    ],
    "password <new>": [
      text("change the password of ASMSYS", "修改 ASMSYS 的密码"),
      (_, values) => changePassword(tool, ini.dcrPaths, new Secret(values.one("new"))),
    ],
    login: [
      text("connect again", "重新连接"),
      async () => {
        const client = await logIn(tool, ini, args);
        await session.client[Symbol.asyncDispose]();
        session.client = client;
      },
    ],
    help: [text("print this list", "显示帮助信息"), () => tool.say(helpOf(commands, tool.language))],
  };
  const end = await runConsole(tool, {
    prompt: "ASM>",
    run: async (statement) => {
      await runCommand(session, commands, statement);
      await spool.flush();
    },
    scriptFile: args.optional("SCRIPT_FILE"),
    stopsOnFailure: args.optional("RET_FLAG") === "1",
    isTimed: true,
  });
  return end === "failure" ? 1 : 0;
}

export async function runCommand(session: Session, commands: Commands, statement: string): Promise<void> {
  const [, verb = "", switches = "", rest = ""] = /^(\S+)((?:\s+-[a-z]+(?!\S))*)(.*)$/is.exec(statement) ?? [];
  const flags = switches.toLowerCase().replace(/[\s-]/g, "");
  for (const [form, [, run]] of Object.entries(commands)) {
    const values = matchStatement(form.replace(flagsPattern, ""), verb + rest);
    const allowed = flagsPattern.exec(form)?.[1] ?? "";
    if (values && flags.split("").every((flag) => allowed.includes(flag))) return await run(session, values, flags);
  }
  throw errors.syntax(withoutPasswords(statement));
}

async function logIn(tool: Tool, ini: DcrIni, args: Arguments<keyof typeof keywords>): Promise<AsmClient> {
  if (!args.has("HOST")) return await connectOnceStarted(tool, ini);
  const password = asmsysPassword(tool, args.required("USERID"));
  if (password === null || !(await readRegistry(tool, ini.dcrPaths)).isPassword(password)) throw asmErrors.denied();
  return await connectOnceStarted(tool, { ...ini, address: { host: args.required("HOST"), port: Number(args.required("PORT_NUM")) } });
}
