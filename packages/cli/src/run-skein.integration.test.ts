import { nodeWorld } from "@skein/base";
import { expect, test } from "vitest";

test("a finished command exits with its code and all its output, even if a socket was left open", async () => {
  const script = `
    import { createServer } from "node:net";
    import { runSkein } from "./run-skein.ts";
    const job = (io) => async () => {
      createServer().listen(0, "127.0.0.1");
      io.out("x".repeat(1_000_000));
      return 3;
    };
    await runSkein([{ name: "leaky", parse: ({ io }) => job(io) }]);`;
  const args = ["--input-type=module", "-e", script, "skein", "leaky"];
  const { code, stdout } = await nodeWorld().processes.run(process.execPath, args, { cwd: import.meta.dirname });
  expect([code, stdout.length]).toEqual([3, 1_000_001]);
});
