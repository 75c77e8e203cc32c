/** The version that a store reports. */

import { builtFrom } from "@skein/base";

/** For the placement driver, which compares the versions of all stores. */
export const storeVersion = "8.5.0";

/** The text of `-V`, and of the log's first line. */
export function versionText(nodeVersion: string): string {
  const { commit, time } = builtFrom();
  return [
    "TiKV",
    `Release Version:   ${storeVersion}`,
    "Edition:           Skein",
    `Git Commit Hash:   ${commit}`,
    "Git Commit Branch: None",
    `UTC Build Time:    ${time}`,
    `Rust Version:      none (Node.js ${nodeVersion})`,
    "Enable Features:   None",
    "Profile:           release",
    "",
  ].join("\n");
}
