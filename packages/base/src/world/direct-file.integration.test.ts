import { randomBytes } from "node:crypto";
import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { nodeDisk } from "./node-world.ts";

test("direct I/O takes unaligned memory, large transfers and more callers than it has buffers", async () => {
  // /tmp may be a tmpfs, which older kernels cannot open for direct I/O.
  await using folder = await mkdtempDisposable("/var/tmp/skein-direct-");
  const path = join(folder.path, "disk");
  await writeFile(path, "");
  await using file = await nodeDisk.open(path, { direct: true });
  const partBytes = 300 * 1024;
  const parts = Array.from({ length: 20 }, () => randomBytes(partBytes + 1).subarray(1));
  await Promise.all(parts.map((part, index) => file.write(index * partBytes, part)));
  expect(await file.size()).toBe(20 * partBytes);
  expect(Buffer.concat(parts).equals(await file.read(0, 21 * partBytes))).toBe(true);
});
