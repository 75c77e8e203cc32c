import { builtFrom } from "@skein/base";

/** The version reported to stores, clients and operators. */
export const releaseVersion = "v8.5.0-skein-0.3.0";

/** The text of `-V`. */
export function versionText(): string {
  const { commit, time } = builtFrom();
  return [
    `Release Version: ${releaseVersion}`,
    "Edition: Community",
    `Git Commit Hash: ${commit}`,
    "Git Branch: None",
    `UTC Build Time:  ${time}`,
    "",
  ].join("\n");
}
