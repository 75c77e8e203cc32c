/** Which paths go when instances are removed from a host. */
import { quote } from "../remote/quote.ts";
import type { Instance } from "../topology/types.ts";
import { isSystemDirectory } from "../topology/validate.ts";
import { type ShellStep, shell } from "./plan.ts";
import type { Systemd } from "./systemd.ts";

/** Directories on the host that must survive. */
export interface Kept {
  /** With everything in them. */
  readonly whole: readonly string[];
  /** Those of other instances. What a removed instance has below them still goes. */
  readonly shared: readonly string[];
}

/** A meta.yaml may name one of these as an instance's directory, but the instance never owns it. */
const isProtected = (path: string) => isSystemDirectory(path) || /^\/home\/[^/]+$/.test(path);

export const rootsOf = ({ deployDir, dataDirs, logDir }: Instance): string[] => [deployDir, ...dataDirs, logDir];

const isWithin = (path: string, folder: string) => path === folder || path.startsWith(`${folder}/`);

export function deleteFiles(systemd: Systemd, here: readonly Instance[], kept: Kept): ShellStep[] {
  const isForeign = (path: string) => kept.shared.includes(path) || kept.whole.some((folder) => isWithin(path, folder));
  const isOwn = (path: string) => !isForeign(path) && !isProtected(path);
  const mayGo = (path: string) => isOwn(path) && ![...kept.whole, ...kept.shared].some((folder) => isWithin(folder, path));
  const words = here.flatMap(({ role, deployDir, dataDirs, logDir }) => {
    const data = dataDirs.filter(mayGo).map(quote);
    // A log directory elsewhere may also hold the logs of other programs.
    const logs = isForeign(logDir) ? [] : [`${quote(`${logDir}/${role}`)}[._-]*log*`];
    if (mayGo(deployDir)) return [quote(deployDir), ...data, ...(isWithin(logDir, deployDir) ? [] : logs)];
    if (!isOwn(deployDir)) return [...data, ...logs];
    const parts = ["bin", "conf", "scripts", "tls"].map((name) => `${deployDir}/${name}`);
    return [...parts.filter(mayGo).map(quote), `${quote(deployDir)}/bin.old.*`, ...data, ...logs];
  });
  return [...deletePaths(systemd, words), ...deleteIfEmpty(systemd, here.map(({ logDir }) => logDir).filter(mayGo))];
}

export function deleteIfEmpty({ sudo }: Systemd, paths: readonly string[]): ShellStep[] {
  const words = [...new Set(paths)]
    .filter((path) => !isProtected(path))
    .map(quote)
    .join(" ");
  return words === "" ? [] : [shell(`delete ${words} if empty`, `${sudo}rmdir ${words} 2>/dev/null || true`)];
}

function deletePaths({ sudo }: Systemd, words: readonly string[]): ShellStep[] {
  const list = [...new Set(words)].join(" ");
  // A mount point cannot be removed, only emptied.
  const script = `${sudo}rm -rf ${list} || { ${sudo}true && [ -z "$(${sudo}find ${list} -type f -print -quit 2>/dev/null)" ]; }`;
  return list === "" ? [] : [shell(`delete ${list}`, script)];
}
