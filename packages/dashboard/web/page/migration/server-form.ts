/** The fields for a database server, a source or a target. */
import type { Answers } from "../dialog.ts";
import { type Content, tag } from "../dom.ts";
import { field } from "../widgets.ts";

export interface Server {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly password: string;
}

export const noServer: Server = { host: "", port: 3306, user: "", password: "" };

export function serverFields({ host, port, user, password }: Server): Content {
  return tag(
    "div",
    { class: "grid" },
    field("Host", "host", { value: host }),
    field("Port", "port", { value: port, type: "number", min: 1, max: 65_535 }),
    field("User", "user", { value: user }),
    field("Password", "password", { value: password, type: "password", required: false }),
  );
}

export function serverOf(answers: Answers): Server {
  return {
    host: answers.one("host").trim(),
    port: Number(answers.one("port")),
    user: answers.one("user"),
    password: answers.one("password"),
  };
}
