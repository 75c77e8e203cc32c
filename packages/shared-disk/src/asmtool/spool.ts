import { causeText, type DiskFile } from "@skein/base";
import { asmErrors } from "../asm/errors.ts";
import type { Tool } from "../config/tool.ts";
import { inspectDisk } from "../dcr/system-disk.ts";
import { errors } from "../errors.ts";

/** Copies what `tool` prints to a file on the host. */
export class Spool implements AsyncDisposable {
  readonly tool: Tool;
  #file: DiskFile | undefined;
  #waiting = "";

  constructor(plain: Tool) {
    const say: Tool["say"] = (line) => {
      plain.say(line);
      if (this.#file !== undefined) this.#waiting += `${typeof line === "string" ? line : line[plain.language]}\n`;
    };
    this.tool = { ...plain, say };
  }

  async start(path: string, writtenMode: string): Promise<void> {
    const { disk } = this.tool.world;
    const mode = writtenMode.toLowerCase() || "replace";
    if (!["create", "replace", "append"].includes(mode)) throw errors.syntax(`spool ${path} ${writtenMode}`);
    const existing = await disk.stat(path);
    // The path of a disk is easily typed here.
    if (existing && (mode === "create" || existing.kind !== "file" || (await inspectDisk(this.tool, path)).label))
      throw asmErrors.exists(path);
    await this.stop();
    this.#file = await disk.open(path, { create: true, mode: 0o640 }).catch((error: unknown) => {
      throw errors.cannotOpen(path, causeText(error));
    });
    if (mode === "replace") await this.#file.truncate(0);
  }

  async flush(): Promise<void> {
    const bytes = new TextEncoder().encode(this.#waiting);
    this.#waiting = "";
    await this.#file?.write(await this.#file.size(), bytes);
  }

  async stop(): Promise<void> {
    await this.flush();
    await this.#file?.close();
    this.#file = undefined;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
