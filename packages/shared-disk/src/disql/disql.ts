/** disql: the SQL console. */
import { type Connection, MysqlServerError } from "@skein/mysql";
import { formatAddress } from "../config/address.ts";
import { formatElapsed, formatFailure, inputLines } from "../config/console.ts";
import { readUserText } from "../config/read-ini.ts";
import type { Tool } from "../config/tool.ts";
import { errors, failureOf } from "../errors.ts";
import { text } from "../text.ts";
import { disqlErrors } from "./errors.ts";
import { formatTable } from "./format-table.ts";
import { readLogin } from "./login.ts";
import { ServiceSession } from "./service-session.ts";
import { StatementBuffer } from "./statement-buffer.ts";

const usage = text(
  `Usage: disql [-S] USER/PASSWORD@host:port|service [-E "statements" | \`script]

-S              print no banner and no prompt
-E              run the statements and exit; stop with exit code 1 at the first failure
/NOLOG          start without a connection
Without /PASSWORD, it is read from DM_PASSWORD. Services are named in /etc/dm_svc.conf or $DM_SVC_PATH.
Statements end with ";", and changes need COMMIT. Other commands: SET AUTOCOMMIT ON|OFF, CONN login, START script, HELP, EXIT.`,
  `格式: disql [-S] USER/PASSWORD@host:port|服务名 [-E "语句" | \`脚本]

-S              不显示标识和提示符
-E              执行语句后退出；遇到错误即停止，退出码为 1
/NOLOG          启动时不登录
省略 /PASSWORD 时从 DM_PASSWORD 读取口令。服务名配置在 /etc/dm_svc.conf 或 $DM_SVC_PATH 中。
语句以 ";" 结束，修改需要 COMMIT。其他命令: SET AUTOCOMMIT ON|OFF、CONN 登录串、START 脚本、HELP、EXIT。`,
);

const chineseWords: Readonly<Record<string, string>> = {
  NORMAL: "普通",
  PRIMARY: "主库",
  STANDBY: "备库",
  OPEN: "打开",
  MOUNT: "配置",
  SUSPEND: "挂起",
};
const scriptBytesMax = 256 * 1024 * 1024;
const scriptDepthMax = 16;

export async function runDisql(tool: Tool): Promise<number> {
  const isSilent = /^-s$/i.test(tool.argv[0] ?? "");
  const [login, option, ...rest] = tool.argv.slice(Number(isSilent));
  if (login === undefined || /^(-{0,2}help|-h)$/i.test(login)) {
    tool.say(usage);
    return login === undefined ? 1 : 0;
  }
  const isBatch = /^-e$/i.test(option ?? "");
  if (option !== undefined && !(isBatch ? rest.length === 1 : option.startsWith("`") && rest.length === 0))
    throw errors.badArgument(option);
  await using shell = new Shell(tool, { isSilent, stopsOnFailure: isBatch });
  if (!/^\/nolog$/i.test(login)) await shell.read([`conn ${login}`]);
  if (shell.hasFailed) return 1;
  if (!isSilent) tool.say("disql V8");
  if (isBatch) await shell.read(rest.flatMap((statements) => statements.split("\n")));
  else {
    if (option !== undefined) await shell.read([option]);
    await shell.read(inputLines(tool, isSilent ? "" : "SQL> ", tool.signal));
  }
  await shell.disconnect();
  return Number(shell.hasLostChanges || (isBatch && shell.hasFailed));
}

interface ShellOptions {
  readonly isSilent: boolean;
  readonly stopsOnFailure: boolean;
}

class Shell implements AsyncDisposable {
  hasFailed = false;
  hasLostChanges = false;
  readonly #tool: Tool;
  readonly #options: ShellOptions;
  #session: ServiceSession | null = null;
  #isOver = false;
  #executions = 0;

  constructor(tool: Tool, options: ShellOptions) {
    this.#tool = tool;
    this.#options = options;
  }

  async read(lines: Iterable<string> | AsyncIterable<string>, depth = 0): Promise<void> {
    if (this.#isOver) return;
    let buffer = new StatementBuffer();
    for await (const line of lines) {
      if (line.includes("\ufffd")) {
        // Its quotes cannot be trusted, so nothing tells where a script's next statement begins.
        if (!this.#tool.terminal.isTerminal) throw disqlErrors.inputNotUtf8();
        await this.#attempt(() => Promise.reject(disqlErrors.inputNotUtf8()));
        buffer = new StatementBuffer();
        continue;
      }
      const command = buffer.isEmpty ? this.#commandOf(line.trim().replace(/\s*;$/, ""), depth) : null;
      if (command !== null) await this.#attempt(command);
      else await this.#runAll(buffer.add(line), depth);
      if (this.#isOver) return;
    }
    // Input that breaks off may be the first half of a DELETE, so only -E may leave out the last semicolon.
    if (this.#options.stopsOnFailure && depth === 0) await this.#runAll(buffer.flush(), depth);
    else if (!buffer.isEmpty) await this.#attempt(() => Promise.reject(disqlErrors.unfinished()));
  }

  /** The server rolls back what is not committed, which must not go unnoticed. */
  async disconnect(): Promise<void> {
    if (this.#session?.hasChanges) {
      this.#report(disqlErrors.rolledBack());
      this.hasLostChanges = true;
    }
    await this.#session?.close();
    this.#session = null;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.disconnect();
  }

  async #runAll(statements: readonly string[], depth: number): Promise<void> {
    for (const statement of statements) await this.#attempt(this.#commandOf(statement, depth) ?? (() => this.#execute(statement)));
  }

  /** The console's own commands need no semicolon. */
  #commandOf(line: string, depth: number): (() => Promise<void> | void) | null {
    const login = /^conn(?:ect)?\s+(.+)/i.exec(line)?.[1];
    const script = /^(?:`|start\s+(?!\s|transaction\b))(.+)/i.exec(line)?.[1];
    const autocommit = /^set\s+auto(?:commit)?\s+(on|off)$/i.exec(line)?.[1];
    // Somebody at the keyboard can still decide.
    const mayAsk = this.#tool.terminal.isTerminal && !this.#options.stopsOnFailure && depth === 0;
    const isLeaving = login !== undefined || /^(exit|quit)$/i.test(line);
    if (isLeaving && mayAsk && this.#session?.hasChanges) return () => Promise.reject(disqlErrors.uncommitted());
    if (autocommit !== undefined) return () => this.#execute(`SET autocommit = ${Number(/on/i.test(autocommit))}`);
    if (login !== undefined) return () => this.#connect(login);
    if (script !== undefined) return () => this.#runScript(script, depth + 1);
    if (/^help$/i.test(line)) return () => this.#tool.say(usage);
    if (!isLeaving) return null;
    return () => {
      this.#isOver = true;
    };
  }

  async #attempt(run: () => Promise<void> | void): Promise<void> {
    if (this.#isOver) return;
    try {
      await run();
    } catch (error) {
      this.#tool.signal.throwIfAborted();
      this.#report(error);
    }
  }

  #report(error: unknown): void {
    const failure = error instanceof MysqlServerError ? { code: -error.errno, text: text(error.serverMessage) } : failureOf(error);
    this.#tool.say(`${formatFailure(failure)[this.#tool.language]}.`);
    this.hasFailed = true;
    this.#isOver ||= this.#options.stopsOnFailure;
  }

  async #runScript(file: string, depth: number): Promise<void> {
    if (depth > scriptDepthMax) throw disqlErrors.nestedTooDeep(file);
    const script = await readUserText(this.#tool, file, scriptBytesMax);
    await this.read(script.split("\n"), depth);
  }

  async #connect(login: string): Promise<void> {
    const { world, say, signal } = this.#tool;
    await this.disconnect();
    const startMs = world.clock.monotonicMs();
    const session = new ServiceSession(world, await readLogin(this.#tool, login), signal);
    const { address, mode, status } = await session.connect();
    this.#session = session;
    if (this.#options.isSilent) return;
    const [server, elapsed] = [formatAddress(address), formatElapsed(world.clock.monotonicMs() - startMs)];
    const english = `\nServer[${server}]:mode is ${mode.toLowerCase()}, state is ${status.toLowerCase()}`;
    say(text(english, `\n服务器[${server}]:处于${chineseWords[mode]}${chineseWords[status]}状态`));
    say(text(`login used time : ${elapsed}`, `登录使用时间 : ${elapsed}`));
  }

  async #execute(statement: string): Promise<void> {
    if (this.#session === null) throw disqlErrors.notConnected();
    const { world, say } = this.#tool;
    const startMs = world.clock.monotonicMs();
    await this.#session.run(statement, (connection) => this.#printResult(connection, statement));
    const [elapsed, id] = [formatElapsed(world.clock.monotonicMs() - startMs), this.#executions++];
    say(text(`used time: ${elapsed}. Execute id is ${id}.`, `已用时间: ${elapsed.replace("ms", "毫秒")}. 执行号:${id}.`));
  }

  /** Returns whether the statement may have changed rows. */
  async #printResult(connection: Connection, statement: string): Promise<boolean> {
    const { say, signal, language } = this.#tool;
    if (/^(insert|update|delete|replace)\b/i.test(statement)) {
      const { affectedRows } = await connection.execute(statement, signal);
      say(text(`affect rows ${affectedRows}\nexecuted successfully`, `影响行数 ${affectedRows}\n操作已执行`));
      return affectedRows > 0;
    }
    const { columns, rows } = await connection.query(statement, signal);
    const names = columns.map(({ name }) => name);
    if (columns.length === 0) say(text("executed successfully", "操作已执行"));
    else if (rows.length === 0) say(text("no rows\n", "未选定行\n"));
    else say(["", ...formatTable(names, rows, language), ""].join("\n"));
    return columns.length === 0 && /^(\/\*!\d*\s*)?(insert|update|delete|replace|with|execute|load|call)\b/i.test(statement);
  }
}
