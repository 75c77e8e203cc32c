/** A dm-worker of DM 1.0 keeps its subtasks in a LevelDB database below its working directory. */
import { join, resolve } from "node:path";
import { causeText, type World } from "@skein/base";
import type { Message } from "@skein/rpc";
import { ClassicLevel } from "classic-level";
import { wireSchema } from "../wire/wire.ts";

export interface V1Subtask {
  readonly name: string;
  readonly stage: string;
  /** TOML. */
  readonly task: Uint8Array;
}

const taskKeys = { gte: "!DM!TaskMeta", lt: "!DM!TaskMetb" };
const fileBytesMax = 256 * 1024 * 1024;

/** Answers `OperateV1Meta`. */
export async function operateV1Meta(world: World, request: Message): Promise<Message> {
  const folder = resolve("dm_worker_meta/kv");
  if (request["op"] !== "GetV1Meta") return { result: false, msg: `${folder} is only read; delete it when it is no longer needed` };
  try {
    return { result: true, meta: Object.fromEntries((await readSubtasks(world, folder)).map((each) => [each.name, each])) };
  } catch (error) {
    const cause = error instanceof Error ? (error.cause ?? error) : error;
    return { result: false, msg: `cannot read the tasks of DM 1.0 in ${folder}: ${causeText(cause)}` };
  }
}

/** Works on a copy, because opening a LevelDB database rewrites it. */
async function readSubtasks({ disk, random }: World, folder: string): Promise<V1Subtask[]> {
  const names = await disk.list(folder);
  const copy = `${folder}.${Buffer.from(random.bytes(6)).toString("hex")}`;
  try {
    await disk.makeFolder(copy, { mode: 0o700 });
    for (const name of names.filter((each) => !each.startsWith("LOG")))
      await disk.writeFileAtomic(join(copy, name), await disk.readFile(join(folder, name), { limitBytes: fileBytesMax }));
    await using database = new ClassicLevel<string, Buffer>(copy, { createIfMissing: false, valueEncoding: "buffer" });
    await database.open();
    const values = await database.values(taskKeys).all();
    return values.map((bytes) => wireSchema.decode("pb.V1SubTaskMeta", bytes) as unknown as V1Subtask);
  } finally {
    await disk.remove(copy, { recursive: true });
  }
}
