/** dmctlcvt: converts dm.ctl to text and back. */
import { causeText } from "@skein/base";
import { connectOnceStarted } from "../asm/asm-client.ts";
import { readArguments } from "../config/arguments.ts";
import { dcrIniOf } from "../config/dcr-ini.ts";
import { readIni, readUserText, writeUserText } from "../config/read-ini.ts";
import type { Tool } from "../config/tool.ts";
import { errors } from "../errors.ts";
import { text } from "../text.ts";
import { createControl, readControl, writeControl } from "./control-store.ts";
import { formatControlText, parseControlText } from "./control-text.ts";
import { abandonedLog } from "./engine-files.ts";
import { databaseErrors } from "./errors.ts";
import { requireStopped } from "./require-stopped.ts";

const keywords = {
  TYPE: text("1: control file to text; 2: text to control file", "1: 控制文件转为文本；2: 文本转为控制文件"),
  SRC: text("the file to read", "源文件"),
  DEST: text("the file to write", "目标文件"),
  DCR_INI: text("the path of dmdcr.ini, for a control file in ASM", "dmdcr.ini 的路径，控制文件位于 ASM 时需要"),
  DFS_INI: text("no effect", "无作用"),
};

export async function runDmctlcvt(tool: Tool): Promise<number> {
  const given = readArguments(tool, { program: "dmctlcvt", keywords });
  if (given === null) return 0;
  tool.say("DMCTLCVT V8");
  const [type, source, target] = [given.required("TYPE"), given.required("SRC"), given.required("DEST")];
  if (type !== "1" && type !== "2") throw errors.badInteger("dmctlcvt", "TYPE", type, "1..2");
  const controlPath = type === "1" ? source : target;
  if (!/(^|\/)(dm|dmmpp|dss)\.ctl$/i.test(controlPath)) throw databaseErrors.badControlName(controlPath);
  const node = controlPath.startsWith("+") ? dcrIniOf(await readIni(tool, given.required("DCR_INI"))) : null;
  await using shared = node && (await connectOnceStarted(tool, node));
  const files = shared ?? localFiles(tool, type === "2");

  if (type === "1") {
    await writeUserText(tool, target, formatControlText(await readControl(files, source)));
    tool.say("convert ctl to txt success!");
    return 0;
  }
  const edited = parseControlText(await readUserText(tool, source), source);
  if (node !== null) await requireStopped(tool, node.dcrPaths);
  // The old file may be missing or damaged. Its accounts matter only until the database is first opened.
  const old = await readControl(files, target).catch(() => null);
  const seqno = shared && old && (await abandonedLog(shared, old, edited));
  if (seqno !== null) throw databaseErrors.redoInUse(seqno);
  const control = { ...edited, firstAccounts: old?.firstAccounts ?? [] };
  await (shared === null ? writeControl(files, target, control) : createControl(shared, target, control));
  tool.say("convert txt to ctl success!");
  return 0;
}

function localFiles({ world }: Tool, isWriting: boolean) {
  const open = (path: string) =>
    world.disk.open(path, { create: isWriting, readOnly: !isWriting }).catch((error: unknown) => {
      throw errors.cannotOpen(path, causeText(error));
    });
  return { open };
}
