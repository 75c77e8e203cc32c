import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { makePrivateFolder } from "@skein/servers";
import { expect, test } from "vitest";
import { createPacker } from "./tarball.ts";

test("tar unpacks files of any length, and their order does not change the archive", async () => {
  const world = nodeWorld();
  const cwd = await makePrivateFolder(world, "tarball");
  const files = [0, 1, 512, 513, 8 * 1024 * 1024 + 1].map((size) => ({
    path: `a/b c/${size}`,
    content: Buffer.alloc(size, "xyz"),
    isProgram: size === 1,
  }));
  const input = await createPacker(world.disk)(files);
  expect(Buffer.compare(input, await createPacker(world.disk)(files.toReversed()))).toBe(0);
  const unpacked = await world.processes.run("sh", ["-ec", "tar -xpzf -; stat -c %a a a/*/0 a/*/1"], { cwd, input });
  expect(unpacked).toMatchObject({ code: 0, stdout: "755\n644\n755\n", stderr: "" });
  for (const { path, content } of files) expect(content.equals(await world.disk.readFile(join(cwd, path)))).toBe(true);
});
