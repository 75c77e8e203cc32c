import { builtFrom } from "@skein/base";

/** The output of `-V` and `/status`. Scripts expect six labelled lines and an empty one. */
export const releaseVersion = "v8.5.0-skein-0.3.0";

export function versionText(): string {
  const { commit, time } = builtFrom();
  return [
    `Release Version: ${releaseVersion}`,
    `Git Commit Hash: ${commit}`,
    "Git Branch: None",
    `UTC Build Time: ${time}`,
    `Go Version: none (Node.js ${process.version})`,
    "Failpoint Build: false",
    "",
    "",
  ].join("\n");
}
