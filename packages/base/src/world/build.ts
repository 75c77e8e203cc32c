/** The commit this program was built from, and whether it runs from a checkout or an installation. */
import { execFileSync } from "node:child_process";
import { accessSync, constants } from "node:fs";
import { join, resolve } from "node:path";

export interface Build {
  readonly commit: string;
  /** The commit time in UTC (`2026-01-31 23:59:59`), which keeps builds reproducible. */
  readonly time: string;
}

/** Defined by the bundler; undefined in a checkout. */
declare const SKEIN_BUILD: Build | undefined;

/** False in a checkout, which has the sources, the tests and the tools of developers. */
export const isInstalled = typeof SKEIN_BUILD !== "undefined";

/** The folder with `bin/`. */
export const skeinFolder = (): string => resolve(import.meta.dirname, isInstalled ? ".." : "../../../..");

/** False in an installation, and in a checkout that is read-only or belongs to another user. */
export function isWritableCheckout(): boolean {
  try {
    accessSync(skeinFolder(), constants.W_OK);
    return !isInstalled;
  } catch {
    return false;
  }
}

const unknown: Build = { commit: "None", time: "None" };
let known: Build | undefined = typeof SKEIN_BUILD === "undefined" ? undefined : SKEIN_BUILD;

/** In a checkout, asks git on first use. */
export function builtFrom(): Build {
  known ??= askGit(skeinFolder());
  return known;
}

function askGit(folder: string): Build {
  try {
    const text = execFileSync("git", ["--git-dir", join(folder, ".git"), "log", "-1", "--format=%H %ct"], {
      encoding: "utf8",
      stdio: ["ignore", "pipe", "ignore"],
    });
    const [commit = "", seconds] = text.trim().split(" ");
    return { commit, time: new Date(Number(seconds) * 1000).toISOString().slice(0, 19).replace("T", " ") };
  } catch {
    return unknown; // git is missing or failed: report the version without a commit
  }
}
