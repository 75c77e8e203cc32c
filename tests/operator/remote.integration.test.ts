/** One contract for both SSH clients, against a real sshd, and for the local shell. */
import { randomBytes } from "node:crypto";
import { mkdir, mkdtemp, readdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { Secret } from "@skein/base";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import type { Login } from "../../packages/operator/src/remote/connection.ts";
import { findCredential, provideClusterKey } from "../../packages/operator/src/remote/credentials.ts";
import { type Host, mustRun } from "../../packages/operator/src/remote/host.ts";
import { createHostPool, type SshClient } from "../../packages/operator/src/remote/host-pool.ts";
import { quote } from "../../packages/operator/src/remote/quote.ts";
import { startTestHosts, type TestHosts } from "./hosts/test-hosts.ts";

const address = "203.0.113.101";
let hosts: TestHosts;
beforeAll(async () => {
  hosts = await startTestHosts(1);
  await hosts.on(address, "echo 'echo Welcome' >~/.bashrc; mkdir /small; mount -t tmpfs -o size=64k tmpfs /small");
});
afterAll(() => hosts?.[Symbol.asyncDispose]());

function open(client: SshClient, login: Partial<Login> = {}, knownHostsFile?: string, HOME = hosts.folder): Host {
  const pool = createHostPool(hosts.world, { client, knownHostsFile, connectTimeoutMs: 60_000, commandTimeoutMs: 120_000, env: { HOME } });
  onTestFinished(async () => pool[Symbol.asyncDispose]());
  const host = client === "none" ? "127.0.0.1" : address;
  return pool.get({ host, port: 22, user: "root", credential: { kind: "key", file: hosts.keyFile }, ...login });
}
const withPassword = (password: string) => ({ user: "admin", credential: { kind: "password", password: new Secret(password) } }) as const;
const failsWith = (code: number, work: Promise<unknown>) => expect(work).rejects.toMatchObject({ code });

describe.each(["builtin", "system", "none"] as const)("%s", (client) => {
  test("runs scripts of any size and content, many at once", async () => {
    const host = open(client);
    expect(await host.run("cat; echo out; echo err >&2; exit 255")).toEqual({ code: 255, stdout: "out\n", stderr: "err\n" });
    expect(await host.run("if")).toMatchObject({ code: 2 });
    const texts = ["", "it's", '"$HOME" `id` \\', "a\nb\n", "表 *", "~", "x".repeat(500_000), ..."abcdefgh".split("")];
    expect(await Promise.all(texts.map((text) => mustRun(host, `printf %s ${quote(text)}`)))).toEqual(texts);
  });

  test("copies files exactly, and a failed copy leaves nothing", async () => {
    const host = open(client);
    const folder = await mkdtemp(join(hosts.folder, "files"));
    const [sent, remote, received] = [join(folder, "sent"), join(folder, "it's new/$file"), join(folder, "back/received")];
    for (const content of [Buffer.alloc(0), randomBytes(5_000_000)]) {
      await writeFile(sent, content);
      await host.upload(sent, remote, { mode: 0o640 });
      await host.download(remote, received);
      expect(content.equals(await readFile(received))).toBe(true);
    }
    expect(await mustRun(host, `stat -c %a ${quote(remote)}`)).toBe("640\n");
    await failsWith(80213, host.download(`${remote}.missing`, `${received}2`));
    await failsWith(80213, host.upload(`${sent}.missing`, remote));
    expect(await readdir(join(folder, "back"))).toEqual(["received"]);
  });

  test("a script can be made to end with its caller", async () => {
    const host = open(client);
    expect(await host.run("cat; wait; exit 3", { endsWithCaller: true })).toEqual({ code: 3, stdout: "", stderr: "" });
    const lock = quote(join(hosts.folder, `${client}.lock`));
    const caller = new AbortController();
    const options = { endsWithCaller: true, signal: caller.signal, timeoutMs: 600_000 };
    const running = host.run(`mkdir -p ${lock}; flock ${lock} sleep 600`, options);
    await vi.waitFor(() => mustRun(host, `[ -d ${lock} ] && ! flock -n ${lock} true`), 60_000);
    caller.abort(new Error("Ctrl-C"));
    await expect(running).rejects.toThrow("Ctrl-C");
    await mustRun(host, `flock -w 60 ${lock} true`);
  });

  test("stays usable after a timeout", async () => {
    const host = open(client);
    await host.run("true");
    await failsWith(80209, host.run("sleep 1000", { timeoutMs: 100 }));
    expect(await mustRun(host, "echo again")).toBe("again\n");
  });
});

describe.each(["builtin", "system"] as const)("%s over SSH", (client) => {
  test("a password also answers sudo, and appears in no process list or log", async () => {
    const seen = await mustRun(open(client, withPassword(hosts.password)), "id -un; cat; ps axww; journalctl -t sudo", { sudo: true });
    expect(seen).toMatch(/^root\n/);
    expect(seen).not.toContain(hosts.password);
  });

  test("each kind of refusal has its own error", async () => {
    await Promise.all([
      failsWith(80201, open(client, { port: 23 }).run("true")),
      failsWith(80202, open(client, withPassword("wrong")).run("true")),
      failsWith(80210, open(client, { user: "admin" }).run("true", { sudo: true })),
    ]);
  });

  test("a cluster's key logs in, also with a passphrase", async () => {
    const file = join(hosts.folder, client, "id_rsa");
    const line = await provideClusterKey(hosts.world, file);
    expect(await provideClusterKey(hosts.world, file)).toBe(line);
    await hosts.on(address, `echo ${line} >>~/.ssh/authorized_keys`);
    expect(await mustRun(open(client, { credential: { kind: "key", file } }), "id -un")).toBe("root\n");
    await hosts.world.processes.run("ssh-keygen", ["-p", "-a", "1", "-N", "open sesame", "-f", file]);
    const unlock = (answer: string) =>
      findCredential(hosts.world, { usePassword: false, identityFile: file, env: {}, askSecret: async () => new Secret(answer) });
    await failsWith(80205, unlock("wrong"));
    expect(await mustRun(open(client, { credential: await unlock("open sesame") }), "id -un")).toBe("root\n");
  });

  test("a full disk keeps the old file", async () => {
    const file = join(hosts.folder, "large");
    await writeFile(file, Buffer.alloc(8_000_000));
    await hosts.on(address, "echo old >/small/file");
    await expect(open(client).upload(file, "/small/file")).rejects.toThrow(/80213.*No space left/);
    expect(await hosts.on(address, "ls -A /small; cat /small/file")).toBe("file\nold\n");
  });

  test("reports a lost connection, then reconnects", async () => {
    const host = open(client);
    await failsWith(80208, host.run("kill -9 $(ps -o ppid= $PPID)"));
    expect(await mustRun(host, "echo again")).toBe("again\n");
  });

  test("the user's known_hosts decides, even where nothing is recorded, and is never written", async () => {
    const home = await mkdtemp(join(hosts.folder, "home"));
    const [users, own] = [join(home, ".ssh/known_hosts"), join(home, "own")];
    const logIn = (file?: string) => mustRun(open(client, withPassword(hosts.password), file, home), "true");
    await mkdir(dirname(users));
    await logIn(own);
    expect(await readdir(dirname(users))).toEqual([]);
    const right = await readFile(own, "utf8");
    await hosts.world.processes.run("ssh-keygen", ["-t", "ed25519", "-N", "", "-f", join(home, "other")]);
    const wrong = `${address} ${await readFile(join(home, "other.pub"), "utf8")}`;
    await writeFile(users, wrong);
    await hosts.world.processes.run("ssh-keygen", ["-H", "-f", users]);
    for (const file of [undefined, own]) await expect(logIn(file)).rejects.toThrow(new RegExp(`code=80203.*-f ${users}`, "s"));
    await writeFile(users, `@revoked ${right}`);
    await expect(logIn(own)).rejects.toThrow(/code=80203.*@revoked/s);
    await writeFile(own, wrong);
    await writeFile(users, right);
    await logIn(own);
  });

  test("both clients trust the recorded host key, and refuse another until it is removed", async () => {
    const file = join(hosts.folder, `known hosts ${client}`);
    const logIn = (each: SshClient) => mustRun(open(each, {}, file), "true");
    await logIn(client);
    await logIn(client === "system" ? "builtin" : "system");
    await hosts.on(address, "rm /etc/ssh/ssh_host_*; systemctl restart ssh");
    await Promise.all([failsWith(80203, logIn("builtin")), failsWith(80203, logIn("system"))]);
    await hosts.world.processes.run("ssh-keygen", ["-R", address, "-f", file]);
    await logIn(client);
  });
});

test("a recorded key of a less preferred type is not taken for a change", async () => {
  const file = join(hosts.folder, "known by ecdsa");
  const key = await hosts.on(
    address,
    `cd /etc/ssh; ssh-keygen -q -t ecdsa -N '' -f second; echo HostKey $PWD/second >>sshd_config; systemctl restart ssh; cat second.pub`,
  );
  await writeFile(file, `${address} ${key}`);
  expect(await mustRun(open("builtin", {}, file), "echo in")).toBe("in\n");
});

test("the host ends scripts that timed out", async () => {
  await vi.waitFor(async () => expect(await hosts.on(address, "ps ax")).not.toContain("sleep 1000"), 60_000);
});

test("a test host keeps its files across a crash", async () => {
  await hosts.on(address, "echo kept >~/note; touch /run/note");
  await hosts.crash(address);
  await hosts.boot(address);
  expect(await mustRun(open("builtin"), "[ ! -e /run/note ] && cat note")).toBe("kept\n");
});
