/** The life of one DM cluster on real hosts, with the documented command lines. Each test continues from the previous one. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { a, b, type ControlMachine, c, on, patiently, startControlMachine } from "./control-machine.ts";

const master = "~tidb/deploy/dm-master-8261";
const yes = { input: "y\n" };
let control: ControlMachine;
let viewerPassword = "";
beforeAll(async () => {
  control = await startControlMachine(3);
});
afterAll(() => control?.[Symbol.asyncDispose]());

const statuses = () => control.statuses("dm", "prod-cluster");
const onAll = (script: string) => Promise.all([a, b, c].map(async (address) => (await control.hosts.on(address, script)).trim()));
const masterPids = () => onAll("systemctl show -p MainPID dm-master-8261");
const expectHealthy = () =>
  expect
    .poll(async () => Object.values(await statuses()).sort(), patiently)
    .toEqual(["Free", "Healthy", "Healthy", "Healthy|L", "Up", "Up", "Up"]);

test("deploy with a password carries out what its dry run printed", async () => {
  const { hosts, oldVersion } = control;
  await control.write("minimal.yaml", {
    master_servers: on(a, b, c),
    worker_servers: on(b),
    monitoring_servers: on(a),
    grafana_servers: on(c),
    alertmanager_servers: on(c),
  });
  const line = `dm deploy -p prod-cluster ${oldVersion} ./minimal.yaml`;
  const planned = await control.tiup(`${line} --dry-run`, { input: `${hosts.password}\n` });
  expect(await onAll("id tidb || true")).toEqual(["", "", ""]);
  const done = await control.tiup(line, { input: `${hosts.password}\ny\n` });
  viewerPassword = /It gets '(\w{20})'/.exec(done)?.[1] ?? "not shown";
  expect(done.match(/(?<=^\+ \S+ ).*/gm)).toEqual(planned.match(/(?<=^\d+\. ).*/gm) ?? []);
  expect(
    await hosts.on(
      a,
      `systemctl is-enabled dm-master-8261; stat -c '%U %a' ${master}/conf/dm-master.toml /etc/systemd/system/dm-master-8261.service`,
    ),
  ).toBe("enabled\ntidb 600\nroot 644\n");
  expect(await control.tiup("dm list")).toMatch(new RegExp(`prod-cluster +tidb +${oldVersion}`));
});

test("start, display, exec and dmctl", async () => {
  await control.tiup("dm start prod-cluster --native-ssh");
  await expectHealthy();
  expect(await control.tiup("dm exec prod-cluster --command='ls deploy'", { env: { TIUP_NATIVE_SSH: "enable" } })).toContain(
    "dm-worker-8262",
  );
  expect(await control.tiup(`dmctl:${control.oldVersion} --master-addr ${a}:8261 list-member`)).toContain(`dm-${b}-8262`);
});

test("a stranger can neither list the tasks, nor see the graphs, nor silence an alert", async () => {
  const status = async (...args: string[]) =>
    (await control.hosts.world.processes.run("curl", ["-so/dev/null", "-w%{http_code}", "--noproxy", "*", ...args])).stdout;
  const graphs = (password: string) => status(`-uadmin:${password}`, `http://${c}:3000/api/dashboards`);
  expect([await graphs("admin"), await graphs(viewerPassword)]).toEqual(["401", "200"]);
  expect([await status(`http://${a}:8261/dashboard/api/v1/tasks`), await status(`http://${c}:9093/api/v2/silences`)]).toEqual([
    "403",
    "400",
  ]);
});

test("scale-out and scale-in keep Prometheus up to date", async () => {
  const targets = () => control.hosts.on(a, "cat ~tidb/deploy/prometheus-9090/conf/prometheus.yml");
  await control.write("scale.yaml", `---\n\nworker_servers:\n  - host: ${a}\n`);
  await control.tiup("dm scale-out prod-cluster scale.yaml", yes);
  expect(await targets()).toContain(`${a}:8262`);
  await control.tiup(`dm scale-in prod-cluster -N ${b}:8262`, yes);
  expect(await targets()).not.toContain(`${b}:8262`);
  expect(await control.hosts.on(b, "ls -R ~tidb/deploy /etc/systemd/system")).not.toContain("dm-worker-8262");
  expect(await control.tiup(`dmctl:${control.oldVersion} --master-addr ${a}:8261 list-member`)).not.toContain(`dm-${b}-8262`);
});

test("an upgrade that was killed continues when it is repeated", async () => {
  const line = `dm upgrade prod-cluster ${control.newVersion}`;
  await control.attempt(line, { ...yes, kill: { at: /dm-master \S+ \.\.\. Done/, signal: "SIGKILL" } });
  expect((await control.attempt("dm reload prod-cluster -y")).output).toContain("code=80310");
  expect(await control.tiup(line, yes)).not.toContain("Prepare the change");
  expect(new Set(await onAll(`cat ${master}/bin/.version`))).toEqual(new Set([control.newVersion]));
  expect(await control.metaOf("dm", "prod-cluster")).toContain(`dm_version: ${control.newVersion}`);
  await expectHealthy();
});

test("edit-config and reload", async () => {
  const EDITOR = await control.write("editor", `#!/bin/sh\necho 'server_configs: {worker: {log-level: warn}}' >> "$1"\n`);
  await control.tiup("dm edit-config prod-cluster", { ...yes, env: { EDITOR } });
  await control.tiup("dm reload prod-cluster -R dm-worker", yes);
  expect(await control.hosts.on(a, "cat ~tidb/deploy/dm-worker-8262/conf/dm-worker.toml")).toContain('log-level = "warn"');
});

test("a patch that crashes reaches one master and is rolled back; a good one stays", async () => {
  const program = await control.hosts.on(a, `cat ${master}/bin/dm-master/dm-master`);
  const before = await masterPids();
  const broken = await control.patchOf("dm-master/dm-master", "#!/bin/sh\necho broken hotfix >&2; exit 2\n");
  expect(await control.attempt(`dm patch prod-cluster ${broken} -R dm-master`, yes)).toMatchObject({
    code: 1,
    output: expect.stringMatching(/broken hotfix.*was rolled back/s),
  });
  expect((await masterPids()).filter((pid, index) => pid !== before[index])).toHaveLength(1);
  await expectHealthy();

  await control.tiup(`dm patch prod-cluster ${await control.patchOf("dm-master/dm-master", `${program}# hotfix\n`)} -N ${b}:8261`, yes);
  expect(await onAll(`grep -c hotfix ${master}/bin/dm-master/dm-master || true`)).toEqual(["0", "1", "0"]);
  expect(await control.tiup("dm display prod-cluster")).toContain("dm-master (patched)");
});

test("the audit log has the deploy, but no file has its password", async () => {
  const id = /^(\S+) .* tiup dm deploy -p .*minimal.yaml$/m.exec(await control.tiup("dm audit"))?.[1];
  expect(await control.tiup(`dm audit ${id}`)).toContain("Deployed cluster");
  expect(await control.tiup(`dm audit ${id}`)).not.toContain(viewerPassword);
  const found = await control.hosts.world.processes.run("grep", ["-rIlE", `${control.hosts.password}($|[^.-])`, control.home]);
  expect(found).toMatchObject({ code: 1, stdout: "" });
});

test("restart, stop and destroy", async () => {
  const before = await masterPids();
  await control.tiup("dm restart prod-cluster", yes);
  expect((await masterPids()).filter((pid, index) => pid === before[index])).toEqual([]);
  await control.tiup("dm stop prod-cluster", yes);
  expect(new Set(await masterPids())).toEqual(new Set(["MainPID=0"]));
  await control.hosts.on(a, "touch ~tidb/deploy/notes");
  await control.tiup("dm destroy prod-cluster", { input: "Yes, I know my cluster and data will be deleted.\n" });
  expect(
    await onAll("ls -A ~tidb/deploy || true; cat ~tidb/.ssh/authorized_keys; find /etc/systemd/system -name '*-[0-9]*.service'"),
  ).toEqual(["notes", "", ""]);
  expect(await control.tiup("dm list")).not.toContain("prod-cluster");
});
