import { readArguments } from "../config/arguments.ts";
import { formatFailure, runConsole, withoutPasswords } from "../config/console.ts";
import { type CssmIni, cssmIniOf } from "../config/cssm-ini.ts";
import { readIni } from "../config/read-ini.ts";
import type { Tool } from "../config/tool.ts";
import { isControlSilent } from "../css/core/election.ts";
import { failureOf } from "../errors.ts";
import { type Text, text } from "../text.ts";
import { runCommand } from "./commands.ts";
import { monitorErrors } from "./errors.ts";
import { Monitor } from "./monitor.ts";
import { MonitorLog } from "./monitor-log.ts";

const keywords = {
  INI_PATH: text("the path of dmcssm.ini", "dmcssm.ini 的路径"),
  RET_FLAG: text("1: exit with status 1 when a command fails", "1: 命令失败时以状态 1 退出"),
};

export async function runDmcssm(tool: Tool): Promise<number> {
  const args = readArguments(tool, { program: "dmcssm", keywords, positional: "INI_PATH" });
  if (args === null) return 0;
  const ini = await readSettings(tool, args.required("INI_PATH"));
  await using log = new MonitorLog(tool, ini);
  const say = (line: Text | string) => {
    tool.say(line);
    log.append(typeof line === "string" ? line : line[tool.language]);
  };
  await using monitor = new Monitor({ ...tool, say }, ini);
  await greet(monitor);
  const end = await runConsole(monitor.tool, {
    prompt: "",
    stopsOnFailure: args.optional("RET_FLAG") === "1",
    run: (statement) => {
      log.append(withoutPasswords(statement));
      return runCommand(monitor, statement);
    },
  });
  return end === "failure" ? 1 : 0;
}

async function readSettings(tool: Tool, path: string): Promise<CssmIni> {
  try {
    return cssmIniOf(await readIni(tool, path));
  } catch (error) {
    throw monitorErrors.cannotReadIni(failureOf(error).text);
  }
}

async function greet(monitor: Monitor): Promise<void> {
  monitor.report(text("CSS MONITOR V8"));
  monitor.report(text("CSS MONITOR SYSTEM IS READY.\n"));
  monitor.report(text("Wait CSS Control Node choosed..."));
  try {
    if (isControlSilent((await monitor.status()).picture))
      return monitor.report(text("The CSS Control Node is silent; another CSS answers.\n", "CSS 控制节点没有响应，由其他 CSS 应答。\n"));
    await monitor.control();
    monitor.report(text("Wait CSS Control Node choosed succeed.\n"));
  } catch (error) {
    // A monitor may be started before the cluster.
    if (![monitorErrors.noCss, monitorErrors.noControl, monitorErrors.controlCutOff].some((kind) => kind.is(error))) throw error;
    monitor.report(formatFailure(failureOf(error)));
  }
}
