/** Certificates from `skein certs` secure a server; the consoles and the dashboard's proxy find and use them. */
import { cp, mkdir, mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough, Readable } from "node:stream";
import { findClientCertificate, freePort, nodeWorld, terminalOf } from "@skein/base";
import { createServer, type RpcServer } from "@skein/rpc";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { certsCommand } from "../../packages/cli/src/certs/certs-command.ts";
import { dashboardCommand } from "../../packages/cli/src/certs/dashboard-command.ts";
import type { Command } from "../../packages/cli/src/command.ts";
import { runOperator } from "../../packages/operator/src/commands/run-operator.ts";
import { runPdCtl } from "../../packages/placement/src/control/pd-ctl.ts";

const world = nodeWorld();
const home = await mkdtemp(join(tmpdir(), "skein-certificates-"));
const env = { TIUP_HOME: home };
const certs = join(home, "certs");
const { signal } = new AbortController();
const read = (name: string) => readFile(join(certs, name), "utf8");
let server: RpcServer;

async function skein(command: Command, args: string[], out = (_line: string) => {}, stop = signal): Promise<number> {
  const io = { out, err: out, write: out, isTerminal: false, columns: 100, rows: 24 };
  return (await command.parse({ args, io, world, signal: stop }))();
}

async function addCluster(name: string, topology: object | string): Promise<void> {
  const folder = join(home, "storage/cluster/clusters", name);
  await cp(certs, join(folder, "tls"), { recursive: true });
  await writeFile(join(folder, "meta.yaml"), typeof topology === "string" ? topology : JSON.stringify({ tidb_version: "v1", topology }));
}

beforeAll(async () => {
  await skein(certsCommand, ["--dir", certs, "db1,127.0.0.2"]);
  const tls = { ca: await read("ca.crt"), cert: await read("server-db1.crt"), key: await read("server-db1.pem") };
  server = await createServer(world, {
    host: "0.0.0.0",
    port: 0,
    access: { tls },
    http: ({ method, url, headers }, response) => response.end(`${method} ${url} ${headers.cookie ?? "without cookie"}`),
  });
  await addCluster("damaged", "[");
  const pd_servers = [
    { host: "127.0.0.1", client_port: await freePort(world) },
    { host: "127.0.0.2", client_port: server.port },
  ];
  await addCluster("prod", { global: { enable_tls: true }, pd_servers });
});
afterAll(async () => {
  await server?.close();
  await rm(home, { recursive: true });
});

test("a second run adds a host and keeps what exists; another tool's folder is refused", async () => {
  const kept = () => Promise.all(["ca.pem", "client.crt", "server-db1.crt"].map(read));
  const before = await kept();
  await skein(certsCommand, ["--dir", certs, "db1", "db2"]);
  expect([await kept(), (await stat(join(certs, "server-db2.pem"))).mode & 0o777]).toEqual([before, 0o600]);
  await mkdir(join(home, "openssl"));
  await writeFile(join(home, "openssl/ca.pem"), "mine");
  await expect(skein(certsCommand, ["--dir", join(home, "openssl"), "db1"])).rejects.toThrow("holds other files");
  await expect(skein(certsCommand, ["--dir", certs, "../db1"])).rejects.toThrow("is not a host name");
});

test.each([
  ["its listed address", "http://127.0.0.2", env, "GET /pd/api/v1/members"],
  ["an address that the topology lacks", "127.0.0.3", env, "GET /pd/api/v1/members"],
  ["another TiUP home", "http://127.0.0.2", { TIUP_HOME: certs }, "code=62004"],
])("pd-ctl calls a member with %s", async (_, host, variables, answer) => {
  const screen = new PassThrough();
  const io = terminalOf({ stdin: Readable.from([]), stdout: screen, stderr: screen, env: variables });
  await runPdCtl(world, { argv: ["-u", `${host}:${server.port}`, "member"], io, signal, versionText: "" });
  expect(String(screen.read())).toContain(answer);
});

test("a server without TLS is called without it, unless it has taken a member's address", async () => {
  await using plain = await createServer(world, { host: "127.0.0.1", port: 0 });
  const find = () => findClientCertificate(world, env, [`127.0.0.1:${plain.port}`]);
  const listAt = (host: string) => addCluster("other", { global: { enable_tls: true }, pd_servers: [{ host, client_port: plain.port }] });
  await listAt("db9.invalid");
  expect(await find()).toBeUndefined();
  await listAt("127.0.0.1");
  expect(await find()).toHaveProperty("key");
});

type Opener = (print: (line: string) => void, stop: AbortSignal) => Promise<number>;

test.each<[string, Opener]>([
  ["skein dashboard", (print, stop) => skein(dashboardCommand(env), [`http://127.0.0.3:${server.port}`], print, stop)],
  ["skein dashboard --certs", (print, stop) => skein(dashboardCommand({}), ["--certs", certs, `127.0.0.2:${server.port}`], print, stop)],
  [
    "tiup cluster dashboard, with its first member down,",
    (print, stop) => {
      const screen = new PassThrough().on("data", (part) => print(String(part)));
      return runOperator("cluster", ["dashboard", "prod"], {
        world,
        env,
        stdin: new PassThrough(),
        stdout: screen,
        stderr: screen,
        signal: stop,
      });
    },
  ],
])("%s serves only the browser that used the link first", async (_, open) => {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  let shown = "";
  const exited = open((line) => (shown += line), stop.signal);
  const link = await vi.waitUntil(() => /http:\S+/.exec(shown)?.[0], 30_000);
  expect((await fetch(`${link}0`)).status).toBe(403);
  const { headers } = await fetch(link, { redirect: "manual" });
  const page = new URL(headers.get("location") ?? "", link);
  const [cookie = "", ...attributes] = headers.get("set-cookie")?.split("; ") ?? [];
  expect(attributes).toEqual([`Path=${new URL("..", page).pathname}`, "HttpOnly", "SameSite=Lax"]);
  const post = async (sent: Record<string, string>, path = "../pd/api/v1/config") => {
    const response = await fetch(new URL(path, page), { method: "POST", body: "{}", headers: sent });
    return response.ok ? response.text() : response.status;
  };
  expect(await post({ cookie: `other=1; ${cookie}`, origin: page.origin })).toBe("POST /pd/api/v1/config without cookie");
  const refused = [
    post({}),
    post({ cookie: `${cookie}0` }),
    post({ cookie, origin: "http://127.0.0.1:1" }),
    post({ cookie }, "/pd/api/v1/config"),
  ];
  expect([...(await Promise.all(refused)), (await fetch(link)).status]).toEqual([403, 403, 403, 403, 403]);
  stop.abort();
  expect(await exited).toBe(0);
});

test("the browser gets the link in a private file, which is gone afterwards", async () => {
  const [browser, seen] = [join(home, "browser"), join(home, "seen")];
  await writeFile(browser, `#!/bin/sh\n{ stat -c '%n %a' "$@"; cat "$1"; } >"${seen}~"; mv "${seen}~" "${seen}"\n`, { mode: 0o755 });
  const stop = new AbortController();
  const exited = skein(dashboardCommand({ ...env, BROWSER: browser }), [`127.0.0.2:${server.port}`], undefined, stop.signal);
  const text = await vi.waitFor(() => readFile(seen, "utf8"), 30_000).finally(() => stop.abort());
  expect(text).toMatch(/^\S+\.html 600\n.*url=http:\/\/127\.0\.0\.1:\d+\/\?token=/);
  await exited;
  await expect(stat(text.split(" ")[0] ?? "")).rejects.toThrow("ENOENT");
});
