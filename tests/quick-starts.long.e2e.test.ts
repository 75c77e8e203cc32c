/** Runs every code block of the quick starts of the region store and of SQL, with free ports and a playground name of its own. */
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { freePorts, nodeWorld } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { expect, onTestFinished, test } from "vitest";
import { codeBlocks } from "./support/manual.ts";

const world = nodeWorld();
const env = { PATH: [join(checkoutFolder, "bin"), dirname(process.execPath), process.env["PATH"]].join(":"), PD_ADDR: "" };
const storeBlocks = codeBlocks("docs/region-store/quick-start.md", "sh");
const sqlBlocks = codeBlocks("docs/sql/quick-start.md", "sh");

/** Skips the script `./skein`, which would install packages. */
const withOwnPlayground = (script: string) =>
  script.replaceAll(
    /\.\/skein (playground(?: ctl)?)/g,
    `'${process.execPath}' '${join(checkoutFolder, "packages/cli/src/main.ts")}' $1 --name=quick-start-${process.pid}`,
  );

/** Stops at the first command that fails, and ends the processes that the script has started. */
async function shell(script: string, input = ""): Promise<string> {
  await using folder = await mkdtempDisposable(join(tmpdir(), "skein-quick-start-"));
  const whole = `trap 'jobs -p | xargs -r kill; wait' EXIT\n${withOwnPlayground(script)}`;
  const { code, stdout, stderr } = await world.processes.run("bash", ["-exc", whole], { cwd: folder.path, env, input });
  expect(code, stdout + stderr).toBe(0);
  return stdout;
}

/** Returns what it has printed when it is ready. */
async function startPlayground(command: string): Promise<string> {
  const child = world.processes.spawn("bash", ["-c", `exec ${withOwnPlayground(command)}`], { env });
  onTestFinished(async () => {
    child.kill("SIGINT");
    await child.exited;
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream?.on("data", (part: Buffer) => {
      output += part.toString();
    });
  await expect.poll(() => output, { timeout: 300_000 }).toMatch(/control it|skein:/);
  expect(output).toContain("ready");
  return output;
}

test("the test knows every block of both pages", () => {
  expect([storeBlocks.length, sqlBlocks.length]).toEqual([3, 3]);
});

test("the region store's playground obeys the second terminal", async () => {
  const [start = "", orders = ""] = storeBlocks;
  await startPlayground(start);
  expect(await shell(orders)).toMatch(/store-2 was killed[^]*store-5 was added[^]*store-2 .* running/);
});

test("the SQL playground answers the query before and after the loss of a store", async () => {
  const [start = "", kill = ""] = sqlBlocks;
  const statements = codeBlocks("docs/sql/quick-start.md", "sql").join("\n");
  const client = /mysql -h .* test/.exec(await startPlayground(start))?.[0] ?? "false";
  const answer = "owner\tbalance\nAnn\t70.00\n";
  expect(await shell(client, statements)).toBe(answer);
  expect(await shell(kill)).toContain("store-1 was killed");
  expect(await shell(client, statements.split("\n").at(-1))).toBe(answer);
});

test("the processes started by hand form a cluster, whose SQL server takes the new password", async () => {
  const login = "mysql -h 127.0.0.1 -P 4000 -u root -p'a long password' -e 'SELECT CURRENT_USER()'";
  const script = [storeBlocks[2], sqlBlocks[2], login].join("\n");
  const port = /\b\d{4,5}\b/g;
  const written = [...new Set(script.match(port))];
  const free = await freePorts(world, written.length);
  const shown = await shell(script.replaceAll(port, (each) => String(free[written.indexOf(each)])));
  expect(shown.match(/"state_name": "Up"/g)).toHaveLength(3);
  expect(shown).toContain("root@%");
});
