import { withoutPasswords } from "../config/console.ts";
import { asmsysPassword } from "../dcr/password.ts";
import { errors } from "../errors.ts";
import { type Text, text } from "../text.ts";
import {
  checkCrashOver,
  declareCrashed,
  haltEndpoint,
  openForce,
  runByHand,
  setAutoCheck,
  setAutoRestart,
  startGroup,
  stopGroup,
} from "./group-commands.ts";
import type { Monitor } from "./monitor.ts";
import { show, showConfig, showMonitors, why } from "./reports.ts";
import { extendNode, shrinkNode } from "./resize-commands.ts";

/** Gets the pattern's groups; "" for one that did not match. */
type Run = (monitor: Monitor, first: string, second: string) => Promise<void> | void;

const commands: readonly (readonly [RegExp, Run])[] = [
  [/^help$/i, printHelp],
  [/^login(?: (.+))?$/i, logIn],
  [/^show config$/i, showConfig],
  [/^show monitor$/i, showMonitors],
  [/^show(?: (\S+))?$/i, show],
  [/^why$/i, why],
  [/^set (\S+) auto restart (?:(on)|off)$/i, (monitor, group, on) => setAutoRestart(monitor, group, on !== "")],
  [/^open force (\S+)$/i, openForce],
  [/^ep startup (\S+)$/i, startGroup],
  [/^ep stop (\S+)$/i, stopGroup],
  [/^ep halt ([^\s.]+)\.(\S+)$/i, haltEndpoint],
  [/^ep crash ([^\s.]+)\.(\S+)$/i, declareCrashed],
  [/^check crash over (\S+)$/i, checkCrashOver],
  [/^extend node( check)?$/i, (monitor, check) => extendNode(monitor, check !== "")],
  [/^shrink node (\d{1,9})( check)?$/i, (monitor, seqno, check) => shrinkNode(monitor, Number(seqno), check !== "")],
  [/^css (?:(startup)|stop)$/i, (monitor, startup) => setAutoCheck(monitor, startup !== "")],
  [/^ep break (\S+)$/i, (monitor, group) => runByHand(monitor, "break", group)],
  [/^ep recover (\S+)$/i, (monitor, group) => runByHand(monitor, "recover", group)],
];

const loginUsage = "login ASMSYS/password";

const help: Readonly<Record<string, Text>> = {
  help: text("print this list", "显示帮助信息"),
  "show [group_name]": text("show one group, or all", "显示指定组或所有组的信息"),
  "show config": text("show the configuration in force", "显示当前生效的配置"),
  "show monitor": text("list the connected monitors", "显示当前连接的监视器"),
  "set group_name auto restart on": text("restart failed nodes automatically", "打开指定组的自动拉起功能"),
  "set group_name auto restart off": text("leave failed nodes down", "关闭指定组的自动拉起功能"),
  "open force group_name": text("open a group without its missing nodes", "不再等待未启动的节点，强制打开指定组"),
  "ep startup group_name": text("start an ASM or DB group", "启动指定的 ASM 或 DB 组"),
  "ep stop group_name": text("stop an ASM or DB group", "退出指定的 ASM 或 DB 组"),
  "ep halt group_name.ep_name": text("force one node to exit", "强制退出指定节点"),
  "extend node": text("admit the node that extend dcrdisk wrote", "扩展节点"),
  "ep crash group_name.ep_name": text("confirm that a node is dead", "确认指定节点已故障"),
  "check crash over group_name": text("check whether crash handling is over", "检查故障处理是否结束"),
  exit: text("leave the monitor", "退出监视器"),
  why: text("explain every node that is not serving", "说明各异常节点的原因和下一步操作"),
  "extend node check": text("run the checks of extend node only", "仅检查扩展节点的条件"),
  "shrink node seqno [check]": text("stop a node and remove it", "退出并删除指定节点"),
  [loginUsage]: text("allow changes from a machine outside the cluster", "登录后可从非集群节点执行变更命令"),
  "css stop": text("turn off automatic startup, recovery and rejoin", "关闭自动启动、故障处理和重加入"),
  "css startup": text("turn them on again", "重新打开上述自动处理"),
  "ep break group_name": text("after css stop: recover from a node's failure", "css stop 之后手动进行故障处理"),
  "ep recover group_name": text("after css stop: let a failed node rejoin", "css stop 之后手动让故障节点重加入"),
};

export async function runCommand(monitor: Monitor, statement: string): Promise<void> {
  for (const [pattern, run] of commands) {
    const match = new RegExp(pattern.source.replaceAll(" ", "\\s+"), "i").exec(statement);
    if (match) return run(monitor, match[1] ?? "", match[2] ?? "");
  }
  const verb = statement.toLowerCase().split(/\s+/, 2).join(" ");
  const form = Object.keys(help).find((usage) => usage.startsWith(`${verb} `));
  throw form === undefined ? errors.syntax(withoutPasswords(statement)) : errors.malformed(form);
}

async function logIn(monitor: Monitor, login: string): Promise<void> {
  const password = asmsysPassword(monitor.tool, login || "ASMSYS");
  if (password === null) throw errors.malformed(loginUsage);
  await monitor.logIn(password);
  monitor.report(text("Login success", "登录成功"));
}

function printHelp({ tool }: Monitor): void {
  tool.say(text("DMCSSM usage:\nCommands and names ignore letter case.", "DMCSSM使用说明:\n命令和名称不区分大小写。"));
  tool.say("-".repeat(93));
  for (const [index, [usage, purpose]] of Object.entries(help).entries())
    tool.say(`${`${index + 1}.${usage}`.padEnd(50)}--${purpose[tool.language]}`);
}
