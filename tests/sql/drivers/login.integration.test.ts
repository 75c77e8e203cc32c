import { mkdtempDisposable, readFile, writeFile } from "node:fs/promises";
import { connect as connectTcp } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { expect, test } from "vitest";
import { newCertificate, serve } from "./served.ts";

const pem = await newCertificate();
const overTls = { ssl: { ca: pem } };
const ann = { user: "ann", password: "pä55", database: "" };

test.each([
  ["mysql_native_password", "plain text", {}],
  ["mysql_native_password", "TLS", overTls],
  ["caching_sha2_password", "plain text", { allowPublicKeyRetrieval: true }],
  ["caching_sha2_password", "TLS", overTls],
])("%s over %s accepts only the current password", async (plugin, _name, transport) => {
  const { root, connect } = await serve(pem);
  await root.execute(`CREATE USER ann IDENTIFIED WITH ${plugin} BY 'pä55'`);
  // The second round finds the password in the server's cache.
  for (const announced of ["mysql_native_password", "caching_sha2_password"]) {
    await root.execute(`SET GLOBAL default_authentication_plugin = ${announced}`);
    for (const wrong of [{ password: "other" }, { password: "" }, { user: "nobody" }, { user: "root" }])
      await expect(connect({ ...ann, ...transport, ...wrong })).rejects.toMatchObject({ errno: 1045 });
    const client = await connect({ ...ann, ...transport });
    expect(await client.rows("SELECT USER(), CURRENT_USER()")).toEqual([["ann@127.0.0.1", "ann@%"]]);
  }
  await root.execute("ALTER USER ann IDENTIFIED BY 'new'");
  await expect(connect({ ...ann, ...transport })).rejects.toMatchObject({ errno: 1045 });
});

test("root logs in only from localhost for as long as it has no password", async () => {
  const { root, port, connect } = await serve();
  const fromElsewhere = (password: string) =>
    connect({ password, stream: connectTcp({ host: "127.0.0.1", port, localAddress: "127.0.0.2" }) });
  const refusal = { errno: 1045, message: expect.stringMatching(/'root'@'127.0.0.2'.*-socket.*ALTER USER root IDENTIFIED BY/) };
  await expect(fromElsewhere("")).rejects.toMatchObject(refusal);
  await (await connect()).query("ALTER USER root IDENTIFIED BY 'chosen'");
  expect(await (await fromElsewhere("chosen")).rows("SELECT USER(), CURRENT_USER()")).toEqual([["root@127.0.0.2", "root@%"]]);
  await root.execute("ALTER USER root IDENTIFIED BY ''");
  await expect(fromElsewhere("")).rejects.toMatchObject(refusal);
});

test("the Unix socket is localhost and a secure transport, but not TLS", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), "skein-socket-"));
  const socketPath = join(folder.path, "sql.sock");
  const { root, connect } = await serve(pem, { socket: socketPath });
  expect(await (await connect({ socketPath })).rows("SELECT USER(), @@socket")).toEqual([["root@localhost", socketPath]]);
  await root.execute("CREATE USER ann@localhost IDENTIFIED WITH caching_sha2_password BY 'pä55'");
  await (await connect(overTls)).query("SET GLOBAL require_secure_transport = ON");
  expect(await (await connect({ ...ann, socketPath })).rows("SELECT CURRENT_USER()")).toEqual([["ann@localhost"]]);
  await root.execute("ALTER USER ann@localhost REQUIRE SSL");
  await expect(connect({ ...ann, socketPath })).rejects.toMatchObject({ errno: 3159 });
});

test("a server replaces the socket of a killed process, but neither a live one nor a file", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), "skein-socket-"));
  const [socketPath, file] = [join(folder.path, "sql.sock"), join(folder.path, "notes")];
  const dying = "net.createServer().listen(process.argv[1], () => process.kill(process.pid, 'SIGKILL'))";
  expect(await nodeWorld().processes.run(process.execPath, ["-e", dying, socketPath])).toMatchObject({ signal: "SIGKILL" });
  const { connect } = await serve(undefined, { socket: socketPath });
  await writeFile(file, "kept");
  for (const taken of [socketPath, file]) await expect(serve(undefined, { socket: taken })).rejects.toMatchObject({ code: "EADDRINUSE" });
  expect(await readFile(file, "utf8")).toBe("kept");
  expect(await (await connect({ socketPath })).rows("SELECT 1")).toEqual([[1]]);
});

test("with an authority, a client shows one of its certificates or none", async () => {
  const [known, foreign] = await Promise.all([newCertificate(), newCertificate()]);
  const { connect } = await serve(pem, { ca: known });
  for (const own of [{}, { cert: known, key: known }])
    expect(await (await connect({ ssl: { ca: pem, ...own } })).rows("SELECT 1")).toEqual([[1]]);
  await expect(connect({ ssl: { ca: pem, cert: foreign, key: foreign } })).rejects.toMatchObject({ fatal: true });
});

test("a client below the lowest version of TLS is refused", async () => {
  const { connect } = await serve(pem, { minVersion: "TLSv1.3" });
  await expect(connect({ ssl: { ca: pem, maxVersion: "TLSv1.2" } })).rejects.toThrow("protocol version");
  expect(await (await connect(overTls)).rows("SELECT 1")).toEqual([[1]]);
});

test("a refused login says why", async () => {
  const { root, connect } = await serve(pem);
  await root.execute("CREATE USER ann IDENTIFIED BY 'pä55' REQUIRE SSL ACCOUNT LOCK");
  await expect(connect({ ...ann, ...overTls })).rejects.toMatchObject({ errno: 3118 });
  await root.execute("ALTER USER ann ACCOUNT UNLOCK");
  await expect(connect(ann)).rejects.toMatchObject({ errno: 3159 });
  await expect(connect({ ...ann, ...overTls, database: "test" })).rejects.toMatchObject({ errno: 1044 });
  await expect(connect({ database: "missing" })).rejects.toMatchObject({ errno: 1049 });
  await expect(connect({ charset: "gbk" })).rejects.toMatchObject({ errno: 1115 });
  await root.execute("SET GLOBAL max_connections = 1");
  await expect(connect({ ...ann, ...overTls })).rejects.toMatchObject({ errno: 1040 });
  const administrator = await connect(overTls);
  expect(await administrator.rows("SHOW STATUS LIKE 'Ssl_version'")).toEqual([["Ssl_version", "TLSv1.3"]]);
  await administrator.query("SET GLOBAL require_secure_transport = ON");
  await expect(connect()).rejects.toMatchObject({ errno: 3159 });
});

test("without TLS, MariaDB's client logs in with caching_sha2_password or is told how to", async () => {
  const { root, port } = await serve();
  await root.execute("CREATE USER bo IDENTIFIED WITH caching_sha2_password BY 'secret'");
  const logIn = (...flags: string[]) =>
    nodeWorld().processes.run("mariadb", ["--no-defaults", "-h127.0.0.1", `-P${port}`, "-ubo", "-psecret", "-eDO 1", ...flags]);
  // What it does by default depends on its release.
  expect((await logIn()).stderr).not.toContain("using password: YES");
  expect(await logIn("--skip-ssl")).toMatchObject({ code: 0 });
});

test("the most specific matching host decides", async () => {
  const { root, connect } = await serve();
  await root.execute("CREATE USER bo@'127.0.1.0/24', bo@'127.0.0.2'");
  await expect(connect({ user: "bo", database: "" })).rejects.toMatchObject({ errno: 1045 });
  for (const host of ["%", "127.%", "127.0.0.0/8", "127.0.0.0/255.255.255.0", "localhost"]) {
    await root.execute(`CREATE USER bo@'${host}'`);
    const client = await connect({ user: "bo", database: "" });
    expect(await client.rows("SELECT CURRENT_USER()")).toEqual([[`bo@${host}`]]);
  }
});

test("resetting the connection or changing the user starts a clean session", async () => {
  const { root, connect } = await serve();
  await root.execute("CREATE TABLE t (a INT); CREATE USER ann IDENTIFIED BY 'pä55'; GRANT SELECT ON t TO ann");
  const client = await connect({ multipleStatements: true });
  for (const restart of [() => client.reset(), () => client.changeUser({ ...ann, database: "test" })]) {
    await client.query("SET @a = 1, autocommit = 0; INSERT INTO t VALUES (1)");
    await restart();
    expect(await client.rows("SELECT @a, @@autocommit, COUNT(*) FROM t")).toEqual([[null, 1, 0]]);
  }
  await expect(client.query("DELETE FROM t")).rejects.toMatchObject({ errno: 1142 });
  await expect(client.changeUser({ user: "root", password: "wrong" })).rejects.toMatchObject({ errno: 1045 });
});

test("silent, idle and confused clients are disconnected", async () => {
  const { root, port, connect } = await serve(pem);
  const idle = await connect();
  await idle.query("SET wait_timeout = 1");
  const forgetful = await connect({ multipleStatements: true });
  await forgetful.query("SET tidb_idle_transaction_timeout = 1; BEGIN");
  await root.execute("SET GLOBAL connect_timeout = 1");
  const inputs = ["", "\0\0\0\x01", "GET / HTTP/1.1\r\n\r\n", `\x20\0\0\x01${"not TLS ".repeat(9)}`, "x".repeat(200_000)];
  const sendAndWait = (input: string) =>
    new Promise((resolve) => connectTcp(port, "127.0.0.1").on("error", resolve).on("close", resolve).resume().write(input));
  await Promise.all([idle.closed, forgetful.closed, ...inputs.map(sendAndWait)]);
  await root.execute("SET GLOBAL connect_timeout = 120");
  expect(await (await connect()).rows("SELECT 1")).toEqual([[1]]);
});
