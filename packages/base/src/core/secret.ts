import type { Random } from "./random.ts";

/** No look-alikes, and nothing that a shell, a URL or a YAML file would need quoted. */
const alphabets = ["abcdefghijkmnpqrstuvwxyz", "ABCDEFGHJKLMNPQRSTUVWXYZ", "23456789"];

/** A value that must not reach logs, audit files or error texts: printed as `******`; `reveal()` is the one way out. */
export class Secret {
  readonly #value: string;
  constructor(value: string) {
    this.#value = value;
  }
  /** A password with every kind of character that password policies ask for. */
  static generate(random: Random): Secret {
    const characters = alphabets.join("").split("");
    const part = (kind: string) =>
      [kind.split(""), ...Array.from({ length: 5 }, () => characters)].map((from) => random.pick(from)).join("");
    return new Secret(alphabets.map(part).join("_"));
  }
  reveal(): string {
    return this.#value;
  }
  get isEmpty(): boolean {
    return this.#value === "";
  }
  toString(): string {
    return "******";
  }
  toJSON(): string {
    return "******";
  }
  [Symbol.for("nodejs.util.inspect.custom")](): string {
    return "******";
  }
}
