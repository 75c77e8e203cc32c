import type { Flag } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";
import { globalFields, sections } from "../topology/fields.ts";
import { parseTopology } from "../topology/parse.ts";
import { deployableRoles, formatTemplate } from "../topology/template.ts";
import type { Kind, ServerRole } from "../topology/types.ts";
import type { Command, Context } from "./command.ts";
import { printYaml } from "./configuration.ts";

const globalFlags = ["user", "group", "systemd_mode", "ssh-port", "deploy-dir", "data-dir", "arch"];
const keyOf = (flag: string) => flag.replace("-", "_");
const flagOf = (role: ServerRole) => sections[role].key.replace("_", "-");

export function templateCommand(kind: Kind): Command {
  return {
    usage: "template",
    about: "Print a topology file to start from",
    kinds: [kind],
    flags: [
      { name: "full", kind: "bool", about: "Describe every key" },
      { name: "local", kind: "bool", about: "One instance of each role on this machine" },
      ...globalFlags.map(
        (name): Flag => ({ name, kind: name === "ssh-port" ? "int" : "string", about: globalFields[keyOf(name)]?.about ?? "" }),
      ),
      ...deployableRoles(kind).map((role): Flag => ({ name: flagOf(role), kind: "strings", about: `Hosts of ${role}` })),
    ],
    clusterFlags: [{ name: "multi-dc", kind: "bool", about: "Stores labelled with their zones" }],
    run: printTemplate,
  };
}

async function printTemplate({ kind, flags, output }: Context): Promise<void> {
  const [style = "minimal", second] = (["full", "multi-dc", "local"] as const).filter((name) => flags.bool(name));
  if (second !== undefined) throw operationErrors.usage([`--${style} and --${second} cannot be combined`]);
  const given = globalFlags.filter((name) => flags.has(name));
  const text = formatTemplate(kind, {
    style,
    global: Object.fromEntries(given.map((name) => [keyOf(name), name === "ssh-port" ? flags.number(name) : flags.text(name)])),
    hostsOf: (role) => (flags.has(flagOf(role)) ? flags.list(flagOf(role)) : undefined),
  });
  parseTopology(kind, text, "template");
  printYaml(output, text);
}
