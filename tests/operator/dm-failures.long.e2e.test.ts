/** Changes that go wrong on real hosts. Each test continues from the previous one. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { a, b, type ControlMachine, c, on, patiently, startControlMachine } from "./control-machine.ts";

const deployDir = "/srv/it's $odd";
const inDeployDir = "cd /srv/it*;";
let control: ControlMachine;
beforeAll(async () => {
  control = await startControlMachine(3);
  await control.write("topology.yaml", { global: { deploy_dir: deployDir }, master_servers: on(a, b, c), worker_servers: on(c) });
});
afterAll(() => control?.[Symbol.asyncDispose]());

const fails = async (line: string, pattern: RegExp, options = {}) =>
  expect(await control.attempt(`dm -y ${line}`, options)).toMatchObject({ code: 1, output: expect.stringMatching(pattern) });
const members = () => control.tiup(`dmctl --master-addr ${a}:8261 list-member`);
const versions = () =>
  Promise.all([a, b, c].map(async (host) => (await control.hosts.on(host, `${inDeployDir} cat dm-master-8261/bin/.version`)).trim()));

test("a deploy to a full disk is rolled back, or resumed on that host alone", async () => {
  const { hosts } = control;
  const line = `deploy prod ${control.oldVersion} topology.yaml -u admin -p`;
  const password = { input: `${hosts.password}\n` };
  await hosts.on(b, "mount -t tmpfs -o size=1m tmpfs /srv");
  await fails(line, /No space left.*was rolled back/s, password);
  expect(await hosts.on(a, "find /srv /etc/systemd/system -name 'dm-*'; cat ~tidb/.ssh/authorized_keys")).toBe("");
  await fails(`${line} --on-failure resume`, /tiup dm resume prod/, password);
  await hosts.on(b, "umount /srv");
  const id = /^(\S+) .*--on-failure resume$/m.exec(await control.tiup("dm audit"))?.[1];
  expect(new Set((await control.tiup(`dm replay ${id} -y`)).match(/203\.0\.113\.\d+/g))).toEqual(new Set([b]));
  await control.tiup("dm start prod -c 1");
});

test("a deploy from another control machine cannot take the same ports and units", async () => {
  await control.write("twin.yaml", { master_servers: on(a) });
  const line = `deploy twin ${control.oldVersion} twin.yaml -i ${control.hosts.keyFile}`;
  await fails(line, /port 8261 of dm-master is in use.*belongs to another deployment/, { env: { TIUP_HOME: `${control.home}-other` } });
});

test("Ctrl-C stops an upgrade with every master running, and rollback undoes it", async () => {
  const { code } = await control.attempt(`dm upgrade prod ${control.newVersion} -y`, {
    kill: { at: /dm-master \S+ \.\.\. Done/, signal: "SIGINT" },
  });
  expect(code).toBe(130);
  expect(await versions()).toContain(control.newVersion);
  expect(Object.values(await control.statuses("dm", "prod"))).not.toContain("Down");
  expect((await control.attempt("dm display prod")).output).toMatch(/Drift: .*Unfinished: /s);
  await control.tiup("dm rollback prod -y");
  expect(new Set(await versions())).toEqual(new Set([control.oldVersion]));
});

test("a scale-out whose worker cannot start also removes the master that had joined", async () => {
  await control.write("scale.yaml", {
    master_servers: [{ host: a, port: 8361, peer_port: 8391 }],
    worker_servers: [{ host: a, config: { "no-such-key": 1 } }],
  });
  await fails("scale-out prod scale.yaml", /no-such-key.*was rolled back/s);
  expect(await members()).not.toContain("8361");
  expect(await control.hosts.on(a, `${inDeployDir} ls -A`)).toBe("dm-master-8261\n");
});

test("disable and enable affect only the selected role", async () => {
  const states = () => control.hosts.on(c, "systemctl is-enabled dm-master-8261 dm-worker-8262");
  await control.tiup("dm disable prod -R dm-master");
  expect(await states()).toBe("disabled\nenabled\n");
  await control.tiup("dm enable prod -R dm-master");
  expect(await states()).toBe("enabled\nenabled\n");
});

test("with a dead host the majority is protected, and a forced scale-in removes the host", async () => {
  await control.hosts.crash(c);
  await fails(`upgrade prod ${control.newVersion}`, new RegExp(c));
  await fails(`reload prod -N ${a}:8261 --wait-timeout 15`, /code=80315/);
  await control.tiup(`dm scale-in prod -y --force -N ${c}:8261,${c}:8262`);
  await expect.poll(() => control.tiup("dm prune prod").then(members), patiently).not.toContain(c);
});

test("an offline upgrade needs a stopped cluster, and leaves it stopped", async () => {
  const line = `upgrade prod ${control.newVersion} --offline`;
  await fails(line, /code=80321/);
  await control.tiup("dm stop prod -y");
  await control.tiup(`dm -y ${line}`);
  expect(Object.values(await control.statuses("dm", "prod"))).toEqual(["Down", "Down"]);
  await fails(`upgrade prod ${control.oldVersion}`, /code=80320/);
});

test("destroy keeps retained data, and a unit that another deployment has overwritten", async () => {
  const unit = "/etc/systemd/system/dm-master-8261.service";
  await control.hosts.on(
    b,
    `printf '[Service]\\nExecStart=/bin/sleep infinity\\n' > ${unit}; systemctl daemon-reload; systemctl start dm-master-8261`,
  );
  await control.tiup(`dm destroy prod -y --retain-node-data ${a}`);
  expect(await control.hosts.on(a, `${inDeployDir} ls -A dm-master-8261; test -d dm-master-8261/data/member`)).toBe("data\n");
  expect(await control.hosts.on(b, `test -e ${unit}; ls /srv; systemctl is-active dm-master-8261`)).toBe("active\n");
});
