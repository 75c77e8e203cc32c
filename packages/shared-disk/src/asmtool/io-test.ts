import { megabyte } from "../asm/core/catalog.ts";
import { groupNameOf, resolvePath } from "../asm/core/paths.ts";
import { asmErrors } from "../asm/errors.ts";
import type { Values } from "../asmcmd/statement.ts";
import { blockBytes } from "../dcr/checked-record.ts";
import { type Text, text } from "../text.ts";
import type { Session } from "./session.ts";

const randomAccessCount = 1000;

/** It writes, so it uses only a file that it has created itself. */
export async function testIo({ tool, client, folder }: Session, values: Values): Promise<void> {
  const { clock, random } = tool.world;
  const path = resolvePath(values.one("path") || ".iotest", `+${values.one("group") || groupNameOf(folder)}`);
  const sizeMb = Number(values.one("mb") || 64);
  if (sizeMb < 1) throw asmErrors.badSize(sizeMb);
  await using cleanup = new AsyncDisposableStack();
  await client.call("create", { path, sizeBytes: sizeMb * megabyte });
  cleanup.defer(() => client.call("remove", { path }));
  const file = cleanup.use(await client.open(path));
  const data = random.bytes(megabyte);
  const anyBlock = () => random.below((sizeMb * megabyte) / blockBytes) * blockBytes;
  const measure = async (name: Text, count: number, unit: string, access: (index: number) => Promise<unknown>) => {
    const startMs = clock.monotonicMs();
    for (let index = 0; index < count && !tool.signal.aborted; index++) await access(index);
    await file.sync();
    tool.signal.throwIfAborted();
    tool.say(`${name[tool.language]}: ${((count * 1000) / (clock.monotonicMs() - startMs)).toFixed(1)} ${unit}`);
  };
  await measure(text("sequential write", "顺序写"), sizeMb, "MB/s", (index) => file.write(index * megabyte, data));
  await measure(text("sequential read", "顺序读"), sizeMb, "MB/s", (index) => file.read(index * megabyte, megabyte));
  await measure(text("random write", "随机写"), randomAccessCount, "IOPS", () => file.write(anyBlock(), data.subarray(0, blockBytes)));
  await measure(text("random read", "随机读"), randomAccessCount, "IOPS", () => file.read(anyBlock(), blockBytes));
}
