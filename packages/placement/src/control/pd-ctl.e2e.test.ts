/** pd-ctl as a process: exit codes, standard input, a reader that goes away. */
import { fileURLToPath } from "node:url";
import { nodeWorld } from "@skein/base";
import { expect, test } from "vitest";

const world = nodeWorld();
const program = fileURLToPath(new URL("../../../../bin/pd-ctl", import.meta.url));
const run = (args: readonly string[], input = "") => world.processes.run(program, args, { input, env: { PD_ADDR: "" } });

test("a usage error exits with 1, an unreachable server with 0", async () => {
  expect(await run(["nosuch"])).toMatchObject({ code: 1, stdout: 'unknown command "nosuch" for "pd-ctl"\n' });
  expect(await run(["stroe"])).toMatchObject({ code: 1, stdout: 'unknown command "stroe" for "pd-ctl"\nDid you mean "store"?\n' });
  const silent = await run(["-u", "127.0.0.1:1", "member"]);
  expect(silent.code).toBe(0);
  expect(silent.stdout).toMatch(
    /^after trying all endpoints, no endpoint is available, the last error we met: GET http:\/\/127\.0\.0\.1:1\/pd\/api\/v1\/members: /,
  );
});

test.each([[[]], [["--json"]]])("dr status %j exits with 1 when no server answers", async (flags) => {
  expect(await run(["-u", "127.0.0.1:1", "dr", "status", ...flags])).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/^Failed! .*no endpoint is available.*\nTry a pd-server of the other centre/),
  });
});

test("the version, and lines of standard input until exit", async () => {
  expect((await run(["-V"])).stdout).toMatch(/^Release Version: /);
  expect(await run([], "tso 446266897047191553\nexit\ntso 0\n")).toMatchObject({
    code: 0,
    stdout: "system:  2023-12-12 09:25:11.904 +0000 UTC\nlogic:   229377\n",
  });
});

test("an address that the environment overrides is reported, the same one is not", async () => {
  const env = { PD_ADDR: "127.0.0.1:1" };
  const told = async (args: readonly string[]) => (await world.processes.run(program, [...args, "member"], { env })).stderr;
  expect(await told(["-u", "127.0.0.1:2"])).toContain("127.0.0.1:1 is asked, not 127.0.0.1:2");
  expect([await told(["-u", "127.0.0.1:1"]), await told([])]).toEqual(["", ""]);
});

test("a missing certificate is reported without a stack trace", async () => {
  const answer = await run(["-u", "127.0.0.1:1", "--cacert", "/nonexistent/ca.pem", "member"]);
  expect(answer).toMatchObject({ code: 0, stderr: "" });
  expect(answer.stdout).toContain("/nonexistent/ca.pem");
});

test("a closed output pipe is not an error", async () => {
  const piped = await world.processes.run("/bin/sh", ["-c", `"${program}" completion bash | head -1`]);
  expect(piped).toMatchObject({ code: 0, stderr: "" });
  expect(piped.stdout).toBe("# bash completion for pd-ctl                               -*- shell-script -*-\n");
});
