/** Files travel through the shell, so a host needs neither scp nor sftp. */
import { dirname } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import type { World } from "@skein/base";
import type { Streams } from "./exchange.ts";
import { quote } from "./quote.ts";

export interface Transfer {
  readonly localPath: string;
  readonly remotePath: string;
  readonly mode?: number;
  readonly compress?: boolean;
  /** Throws if the script fails. */
  readonly run: (script: string, streams: Streams) => Promise<void>;
  /** Waited for after each part, with the total so far. */
  readonly progress: (doneBytes: number) => Promise<void>;
}

const partBytes = 512 * 1024;

export async function sendFile(world: World, { localPath, remotePath, mode = 0o644, run, progress }: Transfer): Promise<void> {
  await using file = await world.disk.open(localPath, { readOnly: true });
  const sizeBytes = await file.size();
  async function* parts() {
    for (let offset = 0; offset < sizeBytes; offset += partBytes) {
      const length = Math.min(partBytes, sizeBytes - offset);
      yield await file.read(offset, length);
      await progress(offset + length);
    }
  }
  const script = `set -e
mkdir -p -- ${quote(dirname(remotePath))}
part=$(mktemp -- ${quote(`${dirname(remotePath)}/.upload.XXXXXX`)})
trap 'rm -f -- "$part"' EXIT
cat >"$part"
[ "$(stat -c %s -- "$part")" = ${sizeBytes} ] || { echo 'the file arrived incomplete' >&2; exit 1; }
chmod ${mode.toString(8)} -- "$part"
mv -fT -- "$part" ${quote(remotePath)}`;
  await run(script, { input: parts() });
}

export async function receiveFile(world: World, { localPath, remotePath, mode = 0o600, compress, run, progress }: Transfer): Promise<void> {
  await world.disk.makeFolder(dirname(localPath));
  const partial = `${localPath}.${Buffer.from(world.random.bytes(4)).toString("hex")}.part`;
  try {
    await using file = await world.disk.open(partial, { create: true, mode });
    const output = async (parts: AsyncIterable<Buffer>) => {
      let offset = 0;
      for await (const part of parts) {
        await file.write(offset, part);
        offset += part.length;
        await progress(offset);
      }
    };
    // gzip ends its output properly even if cat fails, so that cat's message is the one reported.
    if (compress)
      await run(`set -o pipefail; cat -- ${quote(remotePath)} | gzip -1`, { output: (parts) => pipeline(parts, createGunzip(), output) });
    else await run(`cat -- ${quote(remotePath)}`, { output });
    await file.sync();
    await world.disk.rename(partial, localPath);
  } finally {
    await world.disk.remove(partial);
  }
}
