import { defineError } from "../errors.ts";
import { text } from "../text.ts";

export const localErrors = {
  programFailed: defineError(-12090, (program: string, output: string) =>
    text(`${program} failed: ${output}`, `${program} 执行失败: ${output}`),
  ),
  notPrinted: defineError(-12091, (program: string, expected: string, output: string) =>
    text(`${program} did not print ${expected}; its last output was: ${output}`, `${program} 未输出 ${expected}，最后的输出: ${output}`),
  ),
};
