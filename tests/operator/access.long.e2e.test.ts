/** A cluster of user services behind a jump host, run by an account without sudo. Each test continues from the previous one. */
import { copyFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { a, b, type ControlMachine, on, patiently, startControlMachine } from "./control-machine.ts";

let control: ControlMachine;
beforeAll(async () => {
  control = await startControlMachine(2);
  await control.hosts.world.processes.run("ip", ["route", "add", "prohibit", b]);
  await control.hosts.on(b, "rm /usr/bin/sudo");
  await control.write("topology.yaml", {
    global: { user: "admin", systemd_mode: "user" },
    master_servers: on(b),
    worker_servers: on(b),
  });
});
afterAll(() => control?.[Symbol.asyncDispose]());

const viaJump = () => `dm -y --ssh-proxy-host ${a} --ssh-proxy-identity-file ${control.hosts.keyFile}`;
const dm = (line: string) => control.tiup(`${viaJump()} ${line}`);
const expectHealthy = () =>
  expect.poll(async () => Object.values(await control.statuses(viaJump(), "own")), patiently).toEqual(["Healthy|L", "Free"]);

test("check asks for lingering; then the cluster is deployed and started", async () => {
  const login = `-u admin -i ${control.hosts.keyFile}`;
  const { output } = await control.attempt(`${viaJump()} check topology.yaml ${login}`);
  expect(output).toMatch(/linger +Fail .*\n.*Fail: 1\n/);
  await control.hosts.on(b, "loginctl enable-linger admin");
  await dm(`deploy own ${control.oldVersion} topology.yaml ${login}`);
  await dm("start own --ssh system");
  await expectHealthy();
});

test("only the jump host leads to the cluster, and its failures are named", async () => {
  expect((await control.attempt("dm exec own")).output).toContain(`cannot connect to admin@${b}`);
  const line = `dm exec own --ssh-proxy-host ${a} --ssh-proxy-user admin --ssh-proxy-use-password`;
  expect((await control.attempt(line, { input: "wrong\n" })).output).toMatch(/code=80202.*--ssh-proxy/s);
  expect(await control.tiup(line, { input: `${control.hosts.password}\n` })).toContain("deploy");
});

test("the services return after a reboot without a login, and are upgraded", async () => {
  await control.hosts.crash(b);
  await control.hosts.boot(b);
  await expect.poll(() => control.hosts.on(b, "ss -ltn"), patiently).toContain(":8261");
  await dm(`upgrade own ${control.newVersion}`);
  await expectHealthy();
});

test("rotatessh locks the old key out, even if it is killed on the way", async () => {
  await copyFile(join(control.home, "storage/dm/clusters/own/ssh/id_rsa"), join(control.hosts.folder, "old-key"));
  for (const at of [/Try the new key/, /Revoke the old key/]) {
    await control.attempt(`${viaJump()} rotatessh own`, { kill: { at, signal: "SIGKILL" } });
    await dm("exec own");
  }
  await dm("rotatessh own");
  await control.write("more.yaml", { worker_servers: [{ host: b, port: 8263 }] });
  expect((await control.attempt(`${viaJump()} check own more.yaml --cluster -u admin -i old-key`)).output).toContain("refused the key");
});

test("destroy leaves only the user's own key", async () => {
  await dm("destroy own");
  expect(await control.hosts.on(b, "cd ~admin; find . -name 'dm-*'; cut -d' ' -f1 .ssh/authorized_keys")).toBe("ssh-ed25519\n");
});
