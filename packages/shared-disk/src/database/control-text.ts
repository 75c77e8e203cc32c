/** The text form of dm.ctl: one `key=value` a line, each under its description. */
import { IniSection, parseIni } from "../config/ini.ts";
import { nodesMax } from "../dcr/core/cluster-config.ts";
import { errors } from "../errors.ts";
import { text } from "../text.ts";
import { type ControlFile, dataSpaceNames, dbVersion, logSetsOf, modes, type Tablespace, tablespaceIds } from "./control-file.ts";
import { asmPathOf } from "./dm-ini.ts";

type Line = readonly [key: string, value: string | number, description: string];

const block = (lines: readonly Line[]) => lines.map(([key, value, description]) => `# ${description}\n${key}=${value}\n`).join("");
const rule = (sign: string) => `\n#${sign.repeat(47)}\n`;
const datetime = (time: string) => `DATETIME '${time}'`;

export function formatControlText(control: ControlFile): string {
  const header = block([
    ["dbname", control.dbName, "database name"],
    ["svr_mode", modes.indexOf(control.mode), "server mode"],
    ["oguid", 0, "OGUID"],
    ["version", 1, "control file version"],
    ["db_version", dbVersion, "database version"],
    ["db_magic", control.dbMagic, "database magic"],
    ["page_size", control.pageKb, "page size in KB"],
    ["startup_cnt", control.startCount, "startup count"],
    ["last_startup_time", datetime(control.startedAt), "last startup time"],
    ["must_sync", control.syncedParameters.join(","), "parameters that all running nodes share"],
    ["next_ts_id", tablespaceIds.MAIN + 1, "next table space ID"],
    ["rac_nodes", logSetsOf(control).length, "number of nodes"],
  ]);
  return [header, ...control.tablespaces.map(formatTablespace)].join(rule("="));
}

function formatTablespace({ name, node, createdAt, paths }: Tablespace): string {
  const created = datetime(createdAt);
  const header = block([
    ["ts_name", name, "table space name"],
    ["ts_id", tablespaceIds[name], "table space ID"],
    ["ts_state", 0, "table space status"],
    ["ts_cache", "", "table space cache"],
    ["ts_nth", node, "DSC node number"],
    ["ts_opt_node", 0, "DSC optimized node"],
    ["ts_create_time", created, "table space create time"],
    ["ts_modify_time", created, "table space modify time"],
    ["ts_encrypt_flag", 0, "table space encrypt flag"],
    ["ts_copy_num", 0, "table space copy number"],
    ["ts_size_flag", 0, "table space size flag"],
    ["ts_huge_size_flag", 0, "table space huge size flag"],
  ]);
  const file = (path: string, id: number) =>
    block([
      ["fil_path", path, "file path"],
      ["mirror_path", "", "mirror path"],
      ["fil_id", id, "file ID"],
      ["autoextend", Number(name !== "RLOG"), "whether the file grows"],
      ["fil_create_time", created, "file create time"],
      ["fil_modify_time", created, "file modify time"],
      ["fil_max_size", 0, "file size limit"],
      ["fil_next_size", 0, "file growth step"],
    ]);
  return [header, ...paths.map(file)].join(rule("-"));
}

export function parseControlText(content: string, file: string): ControlFile {
  const { top } = parseIni(content, file);
  const blocks: IniSection[] = [];
  for (const entry of top.entries) {
    if (entry.key === "TS_NAME") blocks.push(new IniSection(file, "", entry.line));
    blocks.at(-1)?.entries.push(entry);
  }
  const tablespaces = blocks.map(tablespaceOf);
  requireComplete(tablespaces, file);
  return {
    dbName: top.identifier("DBNAME"),
    dbMagic: top.integer("DB_MAGIC", { min: 0, max: 2 ** 32 - 1 }),
    mode: modes[top.integer("SVR_MODE", { min: 0, max: modes.length - 1 })] ?? "NORMAL",
    pageKb: top.integer("PAGE_SIZE", { min: 4, max: 32 }),
    startCount: top.integer("STARTUP_CNT", { min: 0, max: Number.MAX_SAFE_INTEGER }),
    startedAt: timeOf(top, "LAST_STARTUP_TIME"),
    syncedParameters: top.optional("MUST_SYNC")?.split(",") ?? [],
    tablespaces,
  };
}

function tablespaceOf(section: IniSection): Tablespace {
  const name = [...dataSpaceNames, "RLOG" as const].find((known) => known === section.required("TS_NAME"));
  if (name === undefined) throw section.problem("TS_NAME", text("must be SYSTEM, ROLL, MAIN or RLOG", "必须是 SYSTEM、ROLL、MAIN 或 RLOG"));
  const paths = section.all("FIL_PATH").map((path) => asmPathOf(section, "FIL_PATH", path));
  if (name === "RLOG" ? paths.length < 2 : paths.length !== 1)
    throw section.problem("FIL_PATH", text("must occur once, or at least twice for RLOG", "应出现一次，RLOG 至少两次"));
  return { name, node: section.integer("TS_NTH", { min: 0, max: nodesMax - 1 }), createdAt: timeOf(section, "TS_CREATE_TIME"), paths };
}

function timeOf(section: IniSection, key: string): string {
  const time = /^DATETIME '(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d)'$/.exec(section.required(key))?.[1];
  const example = datetime("2024-01-31 09:00:00");
  if (time === undefined) throw section.problem(key, text(`must look like ${example}`, `格式应为 ${example}`));
  return time;
}

function requireComplete(tablespaces: readonly Tablespace[], file: string): void {
  const names = tablespaces.flatMap(({ name, node, paths }) => [name === "RLOG" ? `RLOG ${node}` : name, ...paths]);
  const wrong = dataSpaceNames.find((name) => !names.includes(name)) ?? names.find((name, index) => names.indexOf(name) < index);
  if (wrong !== undefined) throw errors.badIni(file, text(`${wrong} must occur exactly once`, `${wrong} 必须恰好出现一次`));
}
