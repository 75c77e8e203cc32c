import { createTlsUpgrade, nodeWorld } from "@skein/base";
import { openDatabase } from "@skein/sql/testing";
import { type ConnectionOptions, createConnection } from "mysql2/promise";
import { expect, onTestFinished } from "vitest";

/** A key and a self-signed certificate for localhost, in one PEM text. */
export async function newCertificate(): Promise<string> {
  const request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -keyout -";
  const { code, stdout, stderr } = await nodeWorld().processes.run("openssl", request.split(" "));
  expect(code, stderr).toBe(0);
  return stdout;
}

/** A server for the running test, and mysql2 connections to it. */
export async function serve(pem?: string, { socket, ...tls }: { socket?: string; ca?: string; minVersion?: "TLSv1.3" } = {}) {
  const database = await openDatabase();
  onTestFinished(() => Promise.resolve(database[Symbol.asyncDispose]()));
  const port = await database.listen(pem === undefined ? undefined : createTlsUpgrade({ cert: pem, key: pem, ...tls }), socket);
  const connect = async (options: ConnectionOptions = {}) => {
    const defaults = { host: "127.0.0.1", port, user: "root", database: "test", rowsAsArray: true, connectTimeout: 120_000 };
    const connection = await createConnection({ ...defaults, ...options });
    const closed = new Promise((resolve) => connection.on("error", resolve).on("end", resolve));
    return Object.assign(connection, { closed, rows: async (sql: string) => (await connection.query(sql))[0] });
  };
  const root = await database.connect();
  await root.execute("SET GLOBAL connect_timeout = 120");
  return { port, root, connect };
}
