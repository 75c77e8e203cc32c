/** Debian packages, unpacked into the cache. Unlike installing them, this needs no root and starts no services. */
import { join } from "node:path";
import { causeText, type World } from "@skein/base";
import { lockFile } from "@skein/operator";
import { cacheFolder } from "@skein/servers";
import { mustRun } from "../must-run.ts";

const waitSecondsMax = 600;

// The system's package lists may be missing or stale, and only root can update them.
const fetchScript = `rm -rf partial; mkdir -p partial lists/partial
own_apt() { apt-get -q -o Dir::State::Lists="$top/lists" -o Dir::Cache="$top/partial" "$@"; }
top=$PWD; cd partial
apt-get -q download "$1" || { own_apt update || true; own_apt download "$1"; }
dpkg-deb -x ./*.deb tree; sync -f tree; mv tree "../$1"; rm -rf "$top/partial"`;

/** The folder that holds the package's `usr/`. */
export async function debianTree(world: World, name: string): Promise<string> {
  const folder = join(cacheFolder, "debian");
  const tree = join(folder, name);
  await world.disk.makeFolder(folder);
  await using lock = await lockFile(world, join(folder, "lock"), waitSecondsMax);
  if (lock === null) throw new Error(`another process is still downloading into ${folder}; stop it and try again`);
  try {
    if ((await world.disk.stat(tree)) === null)
      await mustRun(world, "timeout", [String(waitSecondsMax), "sh", "-ec", fetchScript, "sh", name], { cwd: folder });
  } catch (cause) {
    // Addresses of repositories and proxies may contain a password.
    const reason = causeText(cause)
      .split("\n")
      .at(-1)
      ?.replaceAll(/:\/\/[^/ ]*/g, "://…");
    throw new Error(`cannot download Debian's package ${name} (${reason}); check the network, or unpack it into ${tree}`, { cause });
  }
  return tree;
}
