import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import { readSecretKey } from "./crypto.ts";

test("a key file may be saved as Windows does; one that cannot be read is named", async () => {
  const { disk } = new Simulation({ seed: 1 }).world("dm-master");
  await disk.writeFileAtomic("/dm.key", Buffer.from(`\uFEFF${"ab".repeat(32)}\r\n`));
  expect(await readSecretKey(disk, "/dm.key")).toEqual(Buffer.alloc(32, 0xab));
  await expect(readSecretKey(disk, "/none.key")).rejects.toMatchObject({ code: 20067, detail: expect.stringContaining("/none.key: ") });
});
