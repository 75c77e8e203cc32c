import { join, normalize, resolve } from "node:path";
import { CommandLineError, type Flag, type World } from "@skein/base";
import { tiupErrors } from "../../errors/tiup-errors.ts";
import { checkName, checksumOf, exists, readChunks, readText, writeText } from "../../home/files.ts";
import { normalizeVersion } from "../../home/version.ts";
import { withoutPassword } from "../../mirror/core/address.ts";
import { parseEnvelope, roles } from "../../mirror/core/manifests.ts";
import { editMirror, initMirror, type MirrorEditor } from "../../mirror/editor.ts";
import { addSignatures, generateKey, readKey, readPrivateKeys, writeKey } from "../../mirror/keys.ts";
import { localPlatform } from "../../mirror/repository.ts";
import { fetchText, normalizeAddress } from "../../mirror/source.ts";
import { forgetMirror, mirrorAddress, setMirror } from "../../mirror/trust.ts";
import { note, print } from "../session.ts";
import { type Command, type Context, formatFlag, report } from "./command.ts";
import { cloneCommand, mergeCommand } from "./mirror-copy.ts";

export const mirrorCommand = (argv: readonly string[]): Command => ({
  usage: "mirror",
  about: "Select, create and fill mirrors of packages",
  subcommands: [show, set, init, genkey, grant, publish, modify, transferOwner, renew, rotate, sign, cloneCommand(argv), mergeCommand],
});

const keyFlag: Flag = { name: "key", short: "k", kind: "string", about: "The owner's key file (default: keys/private.json in the home)" };
const ownerKey = ({ world, home, text }: Context) => readKey(world.disk, text("key") || join(home, "keys/private.json"));

const editCurrent = async ({ world, env }: Context, change: (editor: MirrorEditor) => Promise<void> | void) =>
  editMirror(world, await mirrorAddress(world.disk, env), change);

const show: Command = {
  usage: "show",
  about: "Print the address of the current mirror",
  flags: [formatFlag],
  async run(context) {
    const mirror = withoutPassword(await mirrorAddress(context.world.disk, context.env));
    report(context, { mirror }, mirror);
  },
};

const set: Command = {
  usage: "set <folder or URL>",
  about: "Use a mirror and trust its keys",
  argCount: [0, 1],
  flags: [
    { name: "root", short: "r", kind: "string", about: "Trust this root.json instead of the one that the mirror serves" },
    { name: "reset", kind: "bool", about: "Forget the mirror and its keys" },
    { name: "silent", kind: "bool", about: "Print only warnings and errors" },
  ],
  async run(context) {
    const { world, home, args, text, isSet, signal } = context;
    if (isSet("reset") === args.length > 0) throw new CommandLineError("give either the mirror's address or --reset");
    if (args[0] === undefined) return forgetMirror(world.disk, home);
    const address = normalizeAddress(args[0]);
    const root = await (text("root") === "" ? fetchText(world, address, "root.json", signal) : readText(world.disk, text("root")));
    await setMirror(world.disk, home, address, root);
    if (/^http:/i.test(address) && text("root") === "")
      note(context, "Warning: the mirror's keys came over plain HTTP. Pass a copy of root.json with --root to rule out tampering.");
    if (!isSet("silent")) print(context, `Successfully set mirror to ${withoutPassword(address)}`);
  },
};

const init: Command = {
  usage: "init <folder>",
  about: "Create an empty mirror",
  argCount: [1, 1],
  flags: [
    { name: "key-dir", short: "k", kind: "string", about: "Folder for its private keys; changes need them in <folder>/keys, the default" },
  ],
  async run(context) {
    const folder = resolve(context.args[0] ?? "");
    const keys = resolve(context.text("key-dir") || join(folder, "keys"));
    await initMirror(context.world, folder, keys);
    print(context, `Created an empty mirror, with its private keys in ${keys}.\nTo use it: tiup mirror set ${folder}`);
  },
};

const genkey: Command = {
  usage: "genkey",
  about: "Create a key for publishing components",
  flags: [
    { name: "name", short: "n", kind: "string", fallback: "private", about: "Name of the key" },
    { name: "public", short: "p", kind: "bool", about: "Print the public half of an existing key" },
    { name: "save", kind: "bool", about: "Save the public half in the current folder" },
  ],
  async run(context) {
    const { world, home, text, isSet } = context;
    const path = join(home, "keys", `${checkName("key name", text("name"))}.json`);
    if (isSet("public")) {
      const key = await readKey(world.disk, path);
      print(context, `KeyID: ${key.id}\nKeyContent:\n${JSON.stringify(key.public, null, 2)}`);
    } else if (await exists(world.disk, path)) note(context, `Warning: private key already exists (${path}), skipped`);
    else {
      await writeKey(world.disk, path, await generateKey());
      print(context, `Private key has been written to ${path}`);
    }
    if (!isSet("save")) return;
    const key = await readKey(world.disk, path);
    const copy = resolve(`${key.id.slice(0, 16)}-public.json`);
    await writeKey(world.disk, copy, { ...key, private: null });
    print(context, `Public key has been written to ${copy}`);
  },
};

const grant: Command = {
  usage: "grant <id>",
  about: "Allow a key to publish components",
  argCount: [1, 1],
  flags: [{ name: "name", short: "n", kind: "string", about: "The owner's full name (default: the id)" }, keyFlag],
  async run(context) {
    const [id = ""] = context.args;
    const name = context.text("name") || id;
    const key = await ownerKey(context);
    await editCurrent(context, (editor) => editor.grant(id, name, key));
    print(context, `Granted new owner ${id}(${name}) with public key ${key.id}.`);
  },
};

const [localOs = "", localArch = ""] = localPlatform.split("/");

const publish: Command = {
  usage: "publish <component> <version> <tarball> <entry>",
  about: "Add a package to the current mirror",
  examples: ["tiup mirror publish grafana v8.5.1 grafana.tar.gz bin/grafana-server"],
  argCount: [4, 4],
  flags: [
    keyFlag,
    { name: "os", kind: "string", fallback: localOs, about: "linux, darwin or any" },
    { name: "arch", kind: "string", fallback: localArch, about: "amd64, arm64 or any" },
    { name: "desc", kind: "string", about: "Description of the component" },
    { name: "standalone", kind: "bool", about: "Mark a new component as runnable by itself" },
    { name: "hide", kind: "bool", about: "Hide a new component from `tiup list`" },
  ],
  async run(context) {
    const { world, args, text, isSet } = context;
    const [component = "", given = "", tarball = "", entry = ""] = args;
    const [version, platform] = [normalizeVersion(given), `${text("os")}/${text("arch")}`];
    if (!/^((linux|darwin)\/(amd64|arm64)|any\/any)$/.test(platform))
      throw new CommandLineError(`unknown platform ${platform}; use linux or darwin with amd64 or arm64, or any for both`);
    await checkEntry(world, resolve(tarball), normalize(entry));
    const key = await ownerKey(context);
    const checksum = await checksumOf(world.disk, tarball);
    const release = { component, version, platform, entry: normalize(entry), ...checksum };
    const listing = { description: text("desc"), hidden: isSet("hide"), standalone: isSet("standalone") };
    await editCurrent(context, (editor) => editor.publish({ ...release, ...listing, content: readChunks(world.disk, tarball) }, [key]));
    print(context, `Published ${component} ${version} for ${platform}: ${checksum.length} bytes, sha256: ${checksum.sha256}`);
  },
};

async function checkEntry(world: World, tarball: string, entry: string): Promise<void> {
  const { code, stdout, stderr } = await world.processes.run("tar", ["-tzf", tarball], { outputLimitBytes: 64 * 1024 * 1024 });
  if (code !== 0) throw tiupErrors.badPackage([tarball, stderr.trim().split("\n")[0] ?? ""]);
  const files = stdout
    .trimEnd()
    .split("\n")
    .map(normalize)
    .filter((path) => !/^(\.\.)?\/|\/$/.test(path));
  if (!files.includes(entry)) throw tiupErrors.badPackage([tarball, `it lacks the entry ${entry}`]);
}

const modify: Command = {
  usage: "modify <component>[:version]",
  about: "Withdraw a component or a version, or change how it is listed",
  examples: ["tiup mirror modify dm-worker:v8.5.1 --yank"],
  argCount: [1, 1],
  flags: [
    keyFlag,
    { name: "yank", kind: "bool", about: "Withdraw it; --yank=false offers it again" },
    { name: "hide", kind: "bool", about: "Hide the component from `tiup list`" },
    { name: "standalone", kind: "bool", about: "Mark the component as runnable by itself" },
    { name: "desc", kind: "string", about: "Description of the component" },
  ],
  async run(context) {
    const { args, text, list, isSet } = context;
    const [component = "", given] = (args[0] ?? "").split(":");
    const choice = (flag: string) => (list(flag).length > 0 ? isSet(flag) : undefined);
    const change = {
      yanked: choice("yank"),
      hidden: choice("hide"),
      standalone: choice("standalone"),
      description: text("desc") || undefined,
    };
    if (Object.values(change).every((value) => value === undefined))
      throw new CommandLineError("say what to change: --yank, --hide, --standalone or --desc");
    if (given !== undefined && (change.hidden ?? change.standalone ?? change.description) !== undefined)
      throw new CommandLineError("only --yank applies to a single version");
    const version = given === undefined ? undefined : normalizeVersion(given);
    const key = await ownerKey(context);
    await editCurrent(context, (editor) => editor.modify(component, { ...change, version }, [key]));
    print(context, `Modified ${args[0]}`);
  },
};

const transferOwner: Command = {
  usage: "transfer-owner <component> <new-owner>",
  about: "Give a component to another owner; --key is the new owner's",
  argCount: [2, 2],
  flags: [keyFlag],
  async run(context) {
    const [component = "", owner] = context.args;
    const key = await ownerKey(context);
    await editCurrent(context, (editor) => editor.modify(component, { owner }, [key]));
    print(context, `${component} now belongs to ${owner}`);
  },
};

const rotate: Command = {
  usage: "rotate",
  about: "Replace the current mirror's own keys; the owners keep theirs",
  async run(context) {
    await editCurrent(context, (editor) => editor.rotate());
    print(context, "Replaced the mirror's keys; back up its keys/ again. Homes that trust the old keys switch at their next command.");
  },
};

const sign: Command = {
  usage: "sign <manifest-file>",
  about: "Add a signature to a manifest",
  argCount: [1, 1],
  flags: [keyFlag],
  async run(context) {
    const { disk } = context.world;
    const [file = ""] = context.args;
    const key = await ownerKey(context);
    if (key.private === null) throw tiupErrors.badKey([context.text("key")], "it is a public key");
    if (!(await exists(disk, file))) throw new CommandLineError(`${file} is not a local file`);
    const json = await readText(disk, file);
    const type = /"_type"\s*:\s*"(\w+)"/.exec(json)?.[1];
    const envelope = parseEnvelope(roles.find((role) => role === type) ?? "component", json, file);
    await writeText(disk, file, addSignatures(envelope, [key]));
    print(context, `Signed ${file} with the key ${key.id}`);
  },
};

const renew: Command = {
  usage: "renew",
  about: "Sign the current mirror's manifests again, after they expired or a change was cut short",
  async run(context) {
    const ownKeys = await readPrivateKeys(context.world.disk, join(context.home, "keys"));
    await editCurrent(context, (editor) => editor.renew([...ownKeys, ...editor.keys]));
    print(context, "Renewed the mirror's manifests, and those of the components whose keys are here.");
  },
};
