/** `skein dsc add-node` */
import { quote, type Surroundings, thisMachine } from "@skein/operator";
import { type Command, UsageError } from "../command.ts";
import { numberFlag, parseFlags } from "../flags.ts";
import { asTyped } from "../release.ts";
import { addNode } from "./add-node.ts";

const value = { type: "string" } as const;
const toggle = { type: "boolean", default: false } as const;
const flags = {
  node: { ...value, multiple: true },
  address: value,
  user: value,
  "identity-file": value,
  password: toggle,
  "ssh-port": value,
  "wait-timeout": value,
  "dry-run": toggle,
  yes: toggle,
  rollback: toggle,
  force: toggle,
} as const;

export const dscCommand = (launcher: Pick<Surroundings, "env" | "stdin" | "stdout" | "stderr">): Command => ({
  name: "dsc",
  parse({ args, world, signal }) {
    const { values, positionals } = parseFlags(args, flags);
    const [verb, host, extra] = positionals;
    if (verb !== "add-node") throw new UsageError("the only dsc command is add-node");
    if (host === undefined || extra !== undefined) throw new UsageError("add-node takes one host");
    if (values.force && !values.rollback) throw new UsageError("--force requires --rollback");
    const sshPort = numberFlag("ssh-port", values["ssh-port"], { byDefault: 22, min: 1, max: 65_535 });
    const waitMs = 1000 * numberFlag("wait-timeout", values["wait-timeout"], { byDefault: 120, min: 1, max: 86_400 });
    const repeated = args.filter((word) => !["--dry-run", "--rollback", "--force"].includes(word));
    return () => {
      const { env, stdin, stdout, stderr } = launcher;
      return addNode(
        { world, signal, env, stdin, stdout, stderr },
        {
          host,
          address: values.address ?? host,
          nodes: values.node ?? [thisMachine],
          sshPort,
          rollback: values.rollback ? { isForced: values.force } : null,
          commandLine: [asTyped("skein"), "dsc", ...repeated.map(quote)].join(" "),
          user: values.user,
          identityFile: values["identity-file"],
          usePassword: values.password,
          waitMs,
          isDryRun: values["dry-run"],
          isConfirmed: values.yes,
        },
      );
    };
  },
});
