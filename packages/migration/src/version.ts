import { builtFrom } from "@skein/base";

/** The text of `-V` and of `/status`: six labelled lines and an empty one, as scripts know them. */
export const releaseVersion = "v8.5.0-skein-0.2.0";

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
