import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import { readControlFile } from "./config-file.ts";
import { fileText, taskName } from "./files.ts";
import { withTlsContents } from "./tls-contents.ts";

test("a file may have a byte-order mark and CRLF, and is rejected with its name if it is not UTF-8", async () => {
  const world = new Simulation({ seed: 1 }).world("dmctl");
  await world.disk.writeFileAtomic("/windows.yaml", Buffer.from("\uFEFFsource-id: größe\r\n"));
  await world.disk.writeFileAtomic("/latin1.yaml", Buffer.from("source-id: a\nfrom: größe\n", "latin1"));
  expect(await fileText(world, "/windows.yaml")).toBe("source-id: größe\n");
  await expect(fileText(world, "/latin1.yaml")).rejects.toMatchObject({
    code: 20002,
    detail: "read /latin1.yaml: the file is not valid UTF-8; save it as UTF-8",
  });
  await expect(fileText(world, "/none.yaml")).rejects.toThrow("error in get file content: open /none.yaml: no such file or directory");
});

test("a task is called by its file, and keeps its name as typed", async () => {
  const world = new Simulation({ seed: 1 }).world("dmctl");
  await world.disk.writeFileAtomic("/years.yaml", "name: 02024\n");
  await world.disk.writeFileAtomic("/latin1.yaml", Buffer.from("name: größe\n", "latin1"));
  expect([await taskName(world, "/years.yaml"), await taskName(world, "none.yaml"), await taskName(world, "t1")]).toEqual([
    "02024",
    "none.yaml",
    "t1",
  ]);
  await expect(taskName(world, "/latin1.yaml")).rejects.toMatchObject({ code: 20002 });
});

test("certificates that a file names are sent with it; the rest of the text stays, line by line", async () => {
  const world = new Simulation({ seed: 1 }).world("dmctl");
  await world.disk.writeFileAtomic("/ca.pem", "CA");
  await world.disk.writeFileAtomic("/key.pem", "KEY");
  const text = `from: # the source
  security:
    ssl-ca: "/ca.pem" # ours
    ssl-cert: ""
    ssl-key-base64:
    ssl-key: /key.pem
more: [{ssl-ca: /ca.pem, ssl-ca-base64: Q0E=}]
`;
  expect(await withTlsContents(world, text, "s.yaml")).toBe(`from: # the source
  security:
    ssl-ca-base64: Q0E= # ours
    ssl-cert: ""
    ssl-key-base64: S0VZ
    ssl-key: ""
more: [{ssl-ca: /ca.pem, ssl-ca-base64: Q0E=}]
`);
  await expect(withTlsContents(world, "a: 1\nssl-ca: /none.pem", "s.yaml")).rejects.toMatchObject({
    code: 20002,
    detail: "read the file of `ssl-ca` at s.yaml:2: open /none.pem: no such file or directory",
  });
});

test("dmctl's config file: the host defaults to this machine, and errors include their location", () => {
  const read = (toml: string) => readControlFile(toml, "dmctl.toml");
  expect(read('master-addr = ":8261, http://b:8261"\nrpc-timeout = "1d"\ncert-allowed-cn = []')).toMatchObject({
    "master-addr": "127.0.0.1:8261,b:8261",
    "rpc-timeout": "86400000ms",
    "ssl-ca": "",
    "ssl-cert": "",
    "ssl-key": "",
  });
  expect(() => read('\nssl_ca = "ca.pem"')).toThrow("dmctl.toml:2: ssl_ca: unknown key; do you mean `ssl-ca`?");
  expect(() => read('ssl-key-base64 = "c2VjcmV0"')).toThrow("dmctl.toml:1: ssl-key-base64: this value is not supported");
  expect(() => read('\nmaster-addr = "b"')).toThrow('dmctl.toml:2: master-addr: "b" is not host:port; write "b:" and the port');
  expect(() => read("rpc-timeout = 600")).toThrow('dmctl.toml:1: rpc-timeout: "600" has no unit; write "600ms" or "600s"');
});
