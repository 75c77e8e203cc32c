import type { SharedRecords } from "../../accounts/shared-records.ts";
import { definitions, type VariableName } from "./definitions.ts";

export type Assignment = readonly [name: VariableName, value: string];

/** What SET GLOBAL has stored for the whole cluster, on top of the facts about this server. */
export class GlobalVariables {
  readonly #stored: SharedRecords<string>;
  readonly #facts = new Map<string, string>();

  constructor(stored: SharedRecords<string>) {
    this.#stored = stored;
  }

  describe(facts: Partial<Record<VariableName, string>>): void {
    for (const [name, value] of Object.entries(facts)) this.#facts.set(name, value);
  }

  get(name: VariableName): string {
    return this.#stored.current().get(name) ?? this.#facts.get(name) ?? definitions[name].initial;
  }

  number(name: VariableName): number {
    return Number(this.get(name));
  }

  isOn(name: VariableName): boolean {
    return this.get(name) === "ON";
  }

  /** The values that differ from the defaults. */
  copy(): Map<string, string> {
    return new Map([...this.#facts, ...this.#stored.current()]);
  }

  store(assignments: readonly Assignment[]): Promise<void> {
    return this.#stored.update((values) => {
      for (const [name, value] of assignments) values.set(name, value);
    });
  }
}
