import { cp, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { createServer } from "@skein/rpc";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { tiupErrors } from "../errors/tiup-errors.ts";
import { sha256Of } from "../home/files.ts";
import { parseEnvelope } from "./core/manifests.ts";
import { editMirror, initMirror } from "./editor.ts";
import { generateKey, type Key, readPrivateKeys, signersOf, signManifest, writeKey } from "./keys.ts";
import { openRepository } from "./repository.ts";
import { setMirror } from "./trust.ts";

const world = nodeWorld();
const platform = "linux/amd64";
let [top, mirror, home] = ["", "", ""];
let stranger: Key;

const publish = (version: string, { text = version, on = platform, keys }: { text?: string; on?: string; keys?: Key[] } = {}) =>
  editMirror(world, mirror, (editor) => {
    const content = { sha256: sha256Of(text), length: text.length, content: [Buffer.from(text)] };
    return editor.publish({ component: "tool", version, platform: on, entry: "tool", description: "", ...content }, keys ?? editor.keys);
  });
const open = (within = world) => openRepository(within, { TIUP_HOME: home, TIUP_MIRRORS: mirror });
const textOf = (file: string) => readFile(join(mirror, file), "utf8");
const fails = (work: Promise<unknown>, error: keyof typeof tiupErrors) =>
  expect(work).rejects.toMatchObject({ code: tiupErrors[error].code });

async function fetchTool(version = "", on = platform): Promise<string> {
  const repository = await open();
  return readFile(await repository.download(await repository.resolve("tool", version, on), join(home, "packages")), "utf8");
}

beforeAll(async () => {
  top = await mkdtemp(join(tmpdir(), "skein-mirror-test-"));
  mirror = join(top, "first");
  await initMirror(world, mirror);
  await editMirror(world, mirror, (editor) => editor.ensureOwner("ops"));
  await publish("v1.9.0");
  stranger = await generateKey();
});
beforeEach(async () => {
  home = await mkdtemp(join(top, "case-"));
  mirror = join(home, "mirror");
  await cp(join(top, "first"), mirror, { recursive: true });
});
afterAll(() => rm(top, { recursive: true }));

test("selects by version and platform, and loses none of several simultaneous publications", async () => {
  await Promise.all([
    publish("v1.10.0"),
    publish("v2.0.0-rc.1"),
    publish("v2.1.0-nightly-20260101"),
    publish("v1.9.0", { text: "any", on: "any/any" }),
  ]);
  expect(await fetchTool()).toBe("v1.10.0");
  expect(await fetchTool("nightly")).toBe("v2.1.0-nightly-20260101");
  expect(await fetchTool("v2.0.0-rc.1")).toBe("v2.0.0-rc.1");
  expect(await fetchTool("v1.9.0")).toBe("v1.9.0");
  expect(await fetchTool("", "linux/arm64")).toBe("any");
  await fails(fetchTool("v3.0.0"), "unknownVersion");
  await fails((await open()).component("constructor"), "unknownComponent");
});

test.each(["root.json", "timestamp.json", "snapshot.json", "3.index.json", "1.tool.json"])(
  "refuses an edited or truncated %s",
  async (file) => {
    const text = await textOf(file);
    await writeFile(join(mirror, file), text.replace('"expires":"2', '"expires":"3'));
    await fails(fetchTool(), "badSignature");
    await writeFile(join(mirror, file), text.slice(0, 100));
    await fails(fetchTool(), "damaged");
  },
);

test("signatures survive reformatting, and one key counts once", async () => {
  const { signatures, signed } = parseEnvelope("root", await textOf("root.json"), "");
  await fails(
    setMirror(world.disk, home, mirror, JSON.stringify({ signed, signatures: signatures.map(() => signatures[0]) })),
    "badSignature",
  );
  await setMirror(
    world.disk,
    home,
    mirror,
    JSON.stringify({ signed: Object.fromEntries(Object.entries(signed).reverse()), signatures }, null, 2),
  );
  expect(await fetchTool()).toBe("v1.9.0");
});

test("a damaged package is never kept, and a damaged copy is downloaded again", async () => {
  const name = "tool-v1.9.0-linux-amd64.tar.gz";
  await writeFile(join(mirror, name), "v1.9.1");
  await fails(fetchTool(), "checksum");
  expect(await readdir(join(home, "packages"))).toEqual([]);
  await writeFile(join(mirror, name), "v1.9.0");
  await writeFile(join(home, "packages", name), "v1.9.1");
  expect(await fetchTool()).toBe("v1.9.0");
});

test("a mirror that was restored from a backup is refused until it is set again", async () => {
  await publish("v2.0.0");
  await fetchTool();
  await cp(join(top, "first"), mirror, { recursive: true });
  await fails(open(), "rolledBack");
  await setMirror(world.disk, home, mirror, await textOf("root.json"));
  expect(await fetchTool()).toBe("v1.9.0");
});

test("renewing repairs a change that was cut short, and an expired mirror", async () => {
  const timestamp = await textOf("timestamp.json");
  await publish("v2.0.0");
  await writeFile(join(mirror, "timestamp.json"), timestamp);
  await fails(open(), "checksum");
  const future = { ...world, clock: { ...world.clock, nowMs: () => Date.parse("2200-01-01") } };
  await fails(open(future), "expired");
  await editMirror(future, mirror, (editor) => editor.renew(editor.keys));
  expect(await (await open(future)).resolve("tool", "", platform)).toMatchObject({ version: "v2.0.0" });
});

test.each([
  ["timestamp", true],
  ["root", false],
] as const)("a new %s key counts only if the trusted root keys sign it", async (role, isSigned) => {
  await open();
  const { signed } = parseEnvelope("root", await textOf("root.json"), "");
  Object.assign(signed.roles[role], signersOf([stranger]));
  await writeKey(world.disk, join(mirror, "keys/new.json"), stranger);
  await writeFile(
    join(mirror, "root.json"),
    signManifest(signed, signed.roles.root, await readPrivateKeys(world.disk, join(mirror, "keys"))) ?? "",
  );
  await editMirror(world, mirror, (editor) => editor.renew([]));
  if (isSigned) expect(await fetchTool()).toBe("v1.9.0");
  else await fails(open(), "badSignature");
});

test("only the owner publishes, and a version never changes", async () => {
  await editMirror(world, mirror, (editor) => editor.grant("other", "Other", stranger));
  const before = await readdir(mirror);
  await fails(publish("v2.0.0", { keys: [stranger] }), "notOwner");
  await fails(publish("v1.9.0", { text: "changed" }), "versionExists");
  expect(await readdir(mirror)).toEqual(before);
  await publish("v1.9.0");
  expect(await fetchTool()).toBe("v1.9.0");
});

test("a web server needs explicit trust, and its password stays out of errors", async () => {
  const [folder, root] = [mirror, await textOf("root.json")];
  await using server = await createServer(world, {
    host: "127.0.0.1",
    port: 0,
    http: ({ url = "", headers }, response) => {
      if (headers.authorization !== `Basic ${btoa("ops:se@cret")}`) response.writeHead(401).end();
      else
        readFile(join(folder, url)).then(
          (bytes) => response.end(bytes),
          () => response.writeHead(404).end(),
        );
    },
  });
  mirror = `http://ops:se%40cret@127.0.0.1:${server.port}/`;
  await fails(open(), "untrusted");
  await setMirror(world.disk, home, mirror, root);
  expect(await fetchTool()).toBe("v1.9.0");
  await rm(join(folder, "timestamp.json"));
  await expect(open()).rejects.toThrow(/timestamp.json from the mirror http:\/\/ops:\*{6}@.*HTTP status 404/);
});
