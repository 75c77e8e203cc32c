/** DM_PATH_MAP and DM_HOST_MAP let the files of several hosts, with their paths and addresses unchanged, run on one machine. */
import type { Disk, World } from "@skein/base";
import { errors } from "../errors.ts";
import type { Environment } from "../text.ts";

export function mappedWorld(world: World, env: Environment): World {
  const path = pathMapper(env);
  const host = hostMapper(env);
  const { network, processes } = world;
  return {
    ...world,
    disk: mappedDisk(world.disk, path),
    network: {
      connect: (options) => network.connect({ ...options, host: host(options.host) }),
      listen: (options, onConnection) => network.listen({ ...options, host: host(options.host) }, onConnection),
    },
    // A child inherits the maps and applies them to its own arguments.
    processes: {
      ...processes,
      spawn: (command, args, options) =>
        processes.spawn(path(command), args, options?.outputFile ? { ...options, outputFile: path(options.outputFile) } : options),
      run: (command, args, options) => processes.run(path(command), args, options),
    },
  };
}

/** The longest prefix wins. Prefixes match whole folder names. */
export function pathMapper(env: Environment): (path: string) => string {
  const prefixes = pairsOf(env, "DM_PATH_MAP", "/dev/raw=/tmp/disks,/home/data=/tmp/node0")
    .map(([from, to]) => ({ from: from.replace(/\/+$/, ""), to }))
    .toSorted((a, b) => b.from.length - a.from.length);
  return (path) => {
    const found = prefixes.find(({ from }) => path === from || path.startsWith(`${from}/`));
    return found === undefined ? path : found.to + path.slice(found.from.length);
  };
}

export function hostMapper(env: Environment): (host: string) => string {
  const hosts = new Map(pairsOf(env, "DM_HOST_MAP", "10.0.2.101=127.0.2.101,10.0.2.102=127.0.2.102"));
  return (host) => hosts.get(host) ?? host;
}

function pairsOf(env: Environment, name: string, example: string): (readonly [string, string])[] {
  const items = (env[name] ?? "").split(",").filter((item) => item.trim() !== "");
  return items.map((item) => {
    const [from, to, ...rest] = item.split("=").map((side) => side.trim());
    if (!from || !to || rest.length > 0) throw errors.badEnvironment(name, example);
    return [from, to];
  });
}

function mappedDisk(disk: Disk, map: (path: string) => string): Disk {
  return {
    open: (path, options) => disk.open(map(path), options),
    readFile: (path, options) => disk.readFile(map(path), options),
    writeFileAtomic: (path, data, options) => disk.writeFileAtomic(map(path), data, options),
    list: (path) => disk.list(map(path)),
    stat: (path) => disk.stat(map(path)),
    makeFolder: (path, options) => disk.makeFolder(map(path), options),
    rename: (from, to) => disk.rename(map(from), map(to)),
    remove: (path, options) => disk.remove(map(path), options),
    syncFolder: (path) => disk.syncFolder(map(path)),
    freeSpace: (path) => disk.freeSpace(map(path)),
  };
}
