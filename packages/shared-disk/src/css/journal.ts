import type { Tool } from "../config/tool.ts";
import type { Text } from "../text.ts";
import { Alarm } from "../voting/alarm.ts";
import { type Note, stamp } from "./protocol.ts";

const notesMax = 500;
const waitMs = 1000;

/** Sends each line of a CSS to its console, its log and its monitors. */
export class Journal {
  readonly #tool: Tool;
  readonly #added: Alarm;
  readonly #notes: Note[] = [];

  constructor(tool: Tool) {
    this.#tool = tool;
    this.#added = new Alarm(tool.world.clock);
  }

  get lastId(): number {
    return this.#added.rings;
  }

  add(text: Text): void {
    const { world, language, localTime, say } = this.#tool;
    const timeMs = world.clock.nowMs();
    say(`${stamp(localTime(timeMs))} ${text[language]}`);
    world.log.info(text[language]);
    if (this.#notes.push({ id: this.lastId + 1, timeMs, text }) > notesMax) this.#notes.shift();
    this.#added.ring();
  }

  async after(id: number): Promise<Note[]> {
    await this.#added.sleep(waitMs, id);
    return this.#notes.filter((note) => note.id > id);
  }
}
