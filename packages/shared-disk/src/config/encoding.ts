/** The tools read and write all text files in one encoding: UTF-8, or GBK if `DM_INI_ENCODING` says so. */
import { encode } from "iconv-lite";
import { errors } from "../errors.ts";
import { type Environment, text } from "../text.ts";

/** GB18030 includes GBK and GB2312. */
export type Encoding = "utf-8" | "gb18030";

export function encodingOf(env: Environment): Encoding {
  return /gb(k|2312|18030)/i.test(env["DM_INI_ENCODING"] ?? "") ? "gb18030" : "utf-8";
}

const problems = {
  "utf-8": text(
    "not valid UTF-8; save it as UTF-8, or set DM_INI_ENCODING=GBK if all files are GBK",
    "不是 UTF-8 编码；请另存为 UTF-8，若所有文件均为 GBK 可设置 DM_INI_ENCODING=GBK",
  ),
  gb18030: text(
    "not valid GBK; save it as GBK, or unset DM_INI_ENCODING if all files are UTF-8",
    "不是 GBK 编码；请另存为 GBK，若所有文件均为 UTF-8 请取消 DM_INI_ENCODING",
  ),
};

export function decodeFile(bytes: Uint8Array, encoding: Encoding, path: string): string {
  const decoder = new TextDecoder(encoding, { fatal: true });
  try {
    return decoder.decode(bytes);
  } catch {
    throw errors.badIni(path, problems[encoding]);
  }
}

export const encodeFile = (content: string, encoding: Encoding): Uint8Array => encode(content, encoding);
