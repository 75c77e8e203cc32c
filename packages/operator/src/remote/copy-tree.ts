/** Copies a file or a folder as `scp -r` does: links are followed, and a destination that is a folder receives it under its name. */
import { basename, join, resolve } from "node:path";
import type { World } from "@skein/base";
import { hostErrors } from "../errors/host-errors.ts";
import { type Host, mustRun, type TransferOptions } from "./host.ts";
import { quote } from "./quote.ts";

const listing = ["(", "-type", "f", "-o", "-type", "d", ")", "-printf", "%y %m %P\\0"];

export async function pushTree(world: World, host: Host, from: string, to: string, options: TransferOptions): Promise<void> {
  const found = await world.processes.run("find", ["-L", resolve(from), ...listing], { outputLimitBytes: 16 * 2 ** 20 });
  if (found.code !== 0) throw hostErrors.transferFailed([from, to], found.stderr.trim());
  const remote = remotePathOf(to);
  const isFolder = to.endsWith("/") || (await host.run(`[ -d ${quote(remote)} ]`, options)).code === 0;
  const root = isFolder ? join(remote, basename(from)) : remote;
  for (const { isFile, mode, path } of entriesOf(found.stdout, from, to)) {
    if (isFile) await host.upload(join(from, path), join(root, path), { ...options, mode });
    else await mustRun(host, `mkdir -p -m ${(mode | 0o700).toString(8)} -- ${quote(join(root, path))}`, options);
  }
}

/** `to` is the final path; see `localDestination`. */
export async function pullTree(world: World, host: Host, from: string, to: string, options: TransferOptions): Promise<void> {
  const remote = remotePathOf(from);
  const found = await mustRun(host, ["find", "-L", remote, ...listing].map(quote).join(" "), options);
  for (const { isFile, mode, path } of entriesOf(found, from, to)) {
    if (isFile) await host.download(join(remote, path), join(to, path), { ...options, mode });
    else await world.disk.makeFolder(join(to, path), { mode: mode | 0o700 });
  }
}

export async function localDestination(world: World, from: string, to: string): Promise<string> {
  return to.endsWith("/") || (await world.disk.stat(to))?.kind === "folder" ? resolve(to, basename(from)) : resolve(to);
}

/** Scripts start in the user's home. */
function remotePathOf(path: string): string {
  return path.startsWith("/") ? path : `./${path.replace(/^~(\/|$)/, "")}`;
}

function entriesOf(found: string, from: string, to: string) {
  if (!found.endsWith("\0"))
    throw hostErrors.transferFailed([from, to], found === "" ? "it is not a file or a folder" : "it has too many files");
  return found
    .slice(0, -1)
    .split("\0")
    .map((line) => {
      const [, type, mode = "", path] = /^([df]) ([0-7]+) (.*)$/s.exec(line) ?? [];
      // A host must not be able to write outside the destination.
      if (path === undefined || path.split("/").includes("..")) throw hostErrors.transferFailed([from, to], `unexpected entry ${line}`);
      return { isFile: type === "f", mode: Number.parseInt(mode, 8) & 0o777, path };
    });
}
