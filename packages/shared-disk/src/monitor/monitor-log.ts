import { posix } from "node:path";
import { causeText, type DiskFile } from "@skein/base";
import type { CssmIni } from "../config/cssm-ini.ts";
import type { Tool } from "../config/tool.ts";
import { errors } from "../errors.ts";

const megabyte = 1024 * 1024;
const waitingLinesMax = 10_000;

/** A copy of the console in `dmcssm_YYYYMMDDhhmmss.log`. If it cannot be written, the monitor says so once and works without it. */
export class MonitorLog implements AsyncDisposable {
  readonly #tool: Tool;
  readonly #ini: CssmIni;
  readonly #waiting: string[] = [];
  #file: DiskFile | undefined;
  #flushed = Promise.resolve();
  #isBroken = false;

  constructor(tool: Tool, ini: CssmIni) {
    this.#tool = tool;
    this.#ini = ini;
  }

  append(line: string): void {
    if (this.#isBroken || this.#waiting.length >= waitingLinesMax) return;
    if (this.#waiting.push(`${line}\n`) === 1) this.#flushed = this.#flushed.then(() => this.#flush());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#flushed;
    await this.#file?.close();
  }

  async #flush(): Promise<void> {
    try {
      if (this.#file === undefined || (await this.#file.size()) >= this.#ini.logFileMb * megabyte) this.#file = await this.#nextFile();
      await this.#file.write(await this.#file.size(), new TextEncoder().encode(this.#waiting.splice(0).join("")));
    } catch (error) {
      this.#isBroken = true;
      this.#tool.say(errors.cannotOpen.describe(this.#ini.logPath, causeText(error)));
    }
  }

  async #nextFile(): Promise<DiskFile> {
    const { disk, clock } = this.#tool.world;
    await this.#file?.close();
    await disk.makeFolder(this.#ini.logPath);
    if (this.#ini.logSpaceMb > 0) await this.#makeRoom();
    const time = this.#tool.localTime(clock.nowMs()).replace(/\..*|\D/g, "");
    return disk.open(posix.join(this.#ini.logPath, `dmcssm_${time}.log`), { create: true, mode: 0o640 });
  }

  async #makeRoom(): Promise<void> {
    const { disk } = this.#tool.world;
    const names = (await disk.list(this.#ini.logPath)).filter((name) => /^dmcssm_\d{14}\.log$/.test(name));
    let roomBytes = (this.#ini.logSpaceMb - this.#ini.logFileMb) * megabyte;
    for (const name of names.reverse()) {
      const path = posix.join(this.#ini.logPath, name);
      roomBytes -= (await disk.stat(path))?.sizeBytes ?? 0;
      if (roomBytes < 0) await disk.remove(path);
    }
  }
}
