/** The version and the help pages, which are in the same places in a checkout and in an installation. */
import { join } from "node:path";
import { builtFrom, isInstalled, readTextFile } from "@skein/base";
import { checkoutFolder } from "@skein/servers";

export const helpFolder = "docs/commands";

/** How the user starts a program, for hints that are meant to be pasted. */
export function asTyped(program: string): string {
  if (!isInstalled) return program === "skein" ? "./skein" : `bin/${program}`;
  const isInProject = /(?<!\/lib)\/node_modules\/skein$/.test(checkoutFolder);
  return isInProject ? `npx ${program}` : program;
}

export const helpText = (command: string): string =>
  readTextFile(join(checkoutFolder, helpFolder, `${command}.txt`)).replaceAll("./skein", asTyped("skein"));

export const packageVersion = (): string =>
  (JSON.parse(readTextFile(join(checkoutFolder, "package.json"))) as { readonly version: string }).version;

export function versionText(): string {
  const { commit, time } = builtFrom();
  return `Release Version: v${packageVersion()}\nGit Commit Hash: ${commit}\nUTC Build Time:  ${time}\n`;
}
