import { TaskGroup, unlessAborted } from "@skein/base";
import { readArguments } from "../config/arguments.ts";
import { runConsole } from "../config/console.ts";
import { dcrIniOf } from "../config/dcr-ini.ts";
import { readIni } from "../config/read-ini.ts";
import type { Tool } from "../config/tool.ts";
import { groupOf, memberTypes } from "../dcr/core/cluster-config.ts";
import { isSettled } from "../dcr/core/cluster-state.ts";
import { errors, failureOf } from "../errors.ts";
import { text } from "../text.ts";
import { openPresence } from "../voting/presence.ts";
import { showGroups } from "./core/show.ts";
import { type CssNode, createCssNode } from "./css-node.ts";
import { cssErrors } from "./errors.ts";
import { serveCss } from "./serve-css.ts";

const keywords = {
  DCR_INI: text("the path of dmdcr.ini", "dmdcr.ini 的路径"),
  "-NOCONSOLE": text("do not read commands from standard input", "以服务方式启动，不读取标准输入"),
  LISTEN_IPV6: text("no effect: DCR_EP_HOST decides", "无作用，由 DCR_EP_HOST 决定"),
  DFS_INI: text("no effect", "无作用"),
};

export async function runDmcss(tool: Tool): Promise<number> {
  const args = readArguments(tool, { program: "dmcss", keywords, positional: "DCR_INI" });
  if (args === null) return 0;
  tool.say("DMCSS V8");
  await using resources = new AsyncDisposableStack();
  const node = await start(tool, args.required("DCR_INI"), resources).catch((error: unknown) => {
    if (tool.signal.aborted) return;
    const failure = failureOf(error);
    tool.world.log.fatal("dmcss startup failed", { error });
    tool.terminal.stderr(`dmcss startup failed:[code:${failure.code}] error info :${failure.text[tool.language]}\n`);
  });
  if (tool.signal.aborted) return 0;
  if (node === undefined) return 1;
  tool.signal.addEventListener("abort", () => node.stop(), { once: true });
  await using tasks = new TaskGroup();
  if (!args.has("-NOCONSOLE"))
    tasks.spawn(async (signal) => {
      const run = (statement: string) => runStatement(tool, node, statement);
      if ((await unlessAborted(runConsole(tool, { prompt: "", run, signal }), signal)) === "exit") node.stop();
    });
  await node.run(() => tool.say("DMCSS IS READY"));
  return 0;
}

async function start(tool: Tool, path: string, resources: AsyncDisposableStack): Promise<CssNode> {
  const ini = dcrIniOf(await readIni(tool, path));
  tool.openLog("unknown", path);
  const presence = resources.use(await openPresence(tool, ini, "CSS"));
  tool.openLog(presence.endpoint.name, path);
  const node = await createCssNode(tool, ini, presence);
  resources.use(await serveCss(tool, node));
  return node;
}

async function runStatement(tool: Tool, node: CssNode, statement: string): Promise<void> {
  const command = statement.toLowerCase().replace(/\s+/g, " ");
  if (command === "help") return tool.say("show\nset master force\nhalt css <seqno>\nexit");
  const { picture, isControl, seqno } = await node.status();
  const { config, groups } = picture.state;
  if (command === "show") return tool.say(showGroups(picture, isControl ? config.groups : [groupOf(config, "CSS")]));
  if (command === "set master force") {
    for (const type of memberTypes) if (!isSettled(groups[type])) throw cssErrors.inProcedure(groupOf(config, type).name);
    return node.takeControl();
  }
  const [, target] = /^halt css (\d+)$/.exec(command) ?? [];
  if (target === undefined) throw errors.syntax(statement);
  if (Number(target) === seqno) node.stop();
  else await node.order({ kind: "haltCss", seqno: Number(target) });
}
