/** Errors carry DM's negative codes, which operators' scripts match on. Several messages may share a code. */
import { causeText, isRecord } from "@skein/base";
import { type Text, text } from "./text.ts";

/** An error as plain data, for messages between processes. */
export interface Failure {
  readonly code: number;
  readonly text: Text;
}

export class DscError extends Error implements Failure {
  override readonly name = "DscError";
  readonly code: number;
  readonly text: Text;

  constructor(failure: Failure, cause?: unknown) {
    super(`[${failure.code}]:${failure.text.en}`, cause === undefined ? undefined : { cause });
    this.code = failure.code;
    this.text = failure.text;
  }
}

export interface DefinedDscError<Args extends readonly unknown[]> {
  (...args: Args): DscError;
  readonly code: number;
  readonly describe: (...args: Args) => Text;
  readonly is: (error: unknown) => error is DscError;
}

/** Declares one error of a folder's table: `throw errors.notFound(path)`. */
export function defineError<Args extends readonly unknown[]>(code: number, describe: (...args: Args) => Text): DefinedDscError<Args> {
  const is = (error: unknown): error is DscError => error instanceof DscError && error.code === code;
  return Object.assign((...args: Args) => new DscError({ code, text: describe(...args) }), { code, describe, is });
}

/** Whatever was thrown, as a code and a message. An unexpected error has the code -1. */
export function failureOf(error: unknown): Failure {
  // What broke the work often breaks its cleanup too.
  if (error instanceof SuppressedError) return failureOf(error.suppressed);
  if (isRecord(error) && ["EADDRINUSE", "EADDRNOTAVAIL"].includes(String(error["code"])))
    return failureOf(errors.cannotListen(causeText(error)));
  return error instanceof DscError ? { code: error.code, text: error.text } : { code: -1, text: text(causeText(error)) };
}

export function joinFailures(first: Failure, second: Failure): DscError {
  return new DscError({
    code: first.code,
    text: text(`${first.text.en}. Also: ${second.text.en}`, `${first.text.zh}。另外: ${second.text.zh}`),
  });
}

export const errors = {
  badArgument: defineError(-101, (word: string) =>
    text(`unknown or repeated argument ${word}; run the program with HELP`, `未知或重复的参数 ${word}，请使用 HELP 查看用法`),
  ),
  missingArgument: defineError(-101, (key: string) =>
    text(`${key}= is required; run the program with HELP`, `缺少参数 ${key}=，请使用 HELP 查看用法`),
  ),
  badEnvironment: defineError(-101, (name: string, example: string) =>
    text(`the environment variable ${name} is invalid; write it like ${example}`, `环境变量 ${name} 无效，示例: ${example}`),
  ),
  badIni: defineError(-104, (place: string, problem: Text) => text(`${place}: ${problem.en}`, `${place}: ${problem.zh}`)),
  badInteger: defineError(-802, (place: string, key: string, value: string, range: string) =>
    text(
      `${place}: ${key} is "${value}"; use an integer in ${range}`,
      `非法 INT 配置参数 ${place}: ${key} 为 "${value}"，取值范围 ${range}`,
    ),
  ),
  syntax: defineError(-2007, (statement: string) =>
    text(`syntax error in "${statement}"; type help for the commands`, `语法分析出错: "${statement}"，输入 help 查看命令`),
  ),
  malformed: defineError(-2007, (form: string) => text(`syntax error; write ${form}`, `语法分析出错，应为 ${form}`)),
  cannotListen: defineError(-12018, (reason: string) =>
    text(
      `${reason}; free that port, or check this server's MAL_HOST, MAL_PORT, DCR_EP_HOST and DCR_EP_PORT`,
      `${reason}；请释放该端口，或检查本服务的 MAL_HOST、MAL_PORT、DCR_EP_HOST 和 DCR_EP_PORT`,
    ),
  ),
  notMember: defineError(-11821, () =>
    text(
      "the server at this address has a different cluster key; check the address, and that both hosts have the same shared disks",
      "该地址上的服务器使用其他密钥；请检查地址，并确认两台主机使用相同的共享磁盘",
    ),
  ),
  notFound: defineError(-2405, (path: string) => text(`file or directory [${path}] does not exist`, `文件或目录[${path}]不存在`)),
  cannotOpen: defineError(-4546, (path: string, reason: string) =>
    text(
      `cannot open [${path}]: ${reason}; check the path and this user's permissions`,
      `打开文件失败 [${path}]: ${reason}；请检查路径和当前用户的权限`,
    ),
  ),
};
