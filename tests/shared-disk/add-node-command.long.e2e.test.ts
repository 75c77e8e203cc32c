/** `skein dsc add-node` from the release archive, over SSH, while every node takes writes. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { quote } from "@skein/operator";
import { Ledger, type LocalProcess } from "@skein/shared-disk";
import { afterAll, afterEach, expect, test } from "vitest";
import { startTestHosts } from "../operator/hosts/test-hosts.ts";
import { patiently, servingCheck } from "../support/shared-disk-cluster.ts";
import { hostCluster, password } from "./host-cluster.ts";

await using starting = new AsyncDisposableStack();
const hosts = starting.use(await startTestHosts(4));
const { run, install, attachDisks, node, skein } = await hostCluster(hosts);
const ledger = starting.use(await Ledger.create(hosts.world.clock, node(0)));
const running = starting.move();
afterAll(() => running.disposeAsync());
const expectServing = servingCheck(ledger);
for (const seqno of [0, 1]) ledger.addWriter(node(seqno));

const line = `dsc add-node 203.0.113.103 --node 203.0.113.101 --user admin --identity-file ${hosts.keyFile}`;
const monitor = (command: string) => run(0, `dmcssm dmcssm.ini RET_FLAG=1 <<<'${command}'`);
const serverCountOn = (seqno: number) => run(seqno, "pgrep -cf 'lib/dm(css|asmsvr|server)[.]mjs' || true");

async function outcomeOf(command: LocalProcess, input = "") {
  command.child.stdin?.end(input);
  const { code } = await command.child.exited;
  return { code, output: command.output };
}
const attempt = (flags: string, env = {}) => outcomeOf(skein(`${line} ${flags}`, env));
const failure = (pattern: RegExp) => ({ code: 1, output: expect.stringMatching(pattern) });
const success = (pattern: RegExp) => ({ code: 0, output: expect.stringMatching(pattern) });

/** Every configuration file, the DCR, the redo logs, and the new host's processes. */
async function snapshot(): Promise<string[]> {
  const files = [0, 1, 2].map((seqno) =>
    run(seqno, "for file in $(find . -name '*.ini' | sort); do stat -c '%n %a %U' $file; cat $file; done"),
  );
  const registry = run(0, `dmasmcmd <<<"export dcrdisk '/dev/raw/raw1' to '/tmp/dcr'" >/dev/null; cat /tmp/dcr`);
  const logs = run(0, "dmasmtool dmdcr.ini <<<'ls +DMLOG/log' | grep DSC");
  return Promise.all([...files, registry, logs, serverCountOn(2)]);
}

async function killedAt(stage: RegExp, flags = ""): Promise<void> {
  const command = skein(`${line} --yes ${flags}`.trim());
  await command.printed(stage);
  await command.kill("SIGKILL");
}

async function killedWhileStarting(program: string): Promise<void> {
  const command = skein(`${line} --yes`);
  await command.printed(/\] Start its servers/);
  await run(2, `until pgrep -f 'lib/${program}[.]mjs'; do sleep 0.1; done`);
  await command.kill("SIGKILL");
}

afterEach(async () => {
  await expectServing(node(0), node(1));
  expect([0, 1].map((seqno) => ledger.figures.get(seqno)?.lastFailure)).toEqual(["", ""]);
});

test("an unfit host, a wrong password, a dry run and a no change nothing", async () => {
  const before = await snapshot();
  expect(await attempt("--yes", { DM_PASSWORD: "wrong" })).toEqual(failure(/failed to log in as SYSDBA.*-1045/));
  expect(await attempt("--yes --user root")).toEqual(failure(/dmcss runs as admin; use --user admin/));
  expect(await attempt("--yes")).toEqual(failure(/Skein is not installed in \/opt\/dmdbms/));
  await install(2);
  await hosts.on("203.0.113.103", "mkdir /dev/raw");
  expect(await attempt("--yes")).toEqual(failure(/cannot read and write the disks DMASMdcr, DMASMvote, DMASMLOG0, DMASMDATA0/));
  await attachDisks(2);
  expect(await attempt("--dry-run")).toEqual(success(/as node 2 \(CSS2, ASM2, DSC2\).*'\+DMLOG\/log\/DSC2_log01.log' size 256.*dry run/s));
  expect(await outcomeOf(skein(line), "n\n")).toEqual(failure(/Start its servers.*\[y\/N\].*aborted by user/s));
  expect(await attempt("--rollback")).toEqual(failure(/no unfinished operation/));
  expect(await snapshot()).toEqual(before);
});

test("a dmserver that fails while it joins rolls everything back", async () => {
  const before = await snapshot();
  await hosts.on("203.0.113.103", "systemd-run -q -u squatter systemd-socket-activate -l 0.0.0.0:5236 true");
  expect(await attempt("--yes")).toEqual(failure(/cannot listen on 0.0.0.0:5236.*was rolled back/s));
  await hosts.on("203.0.113.103", "systemctl stop squatter");
  expect(await snapshot()).toEqual(before);
});

test("a killed command is rolled back, also when the rollback is killed", async () => {
  const before = await snapshot();
  await killedWhileStarting("dmserver");
  const journal = await readFile(join(hosts.folder, "tiup/storage/dsc/operations/203.0.113.103/operation.json"), "utf8");
  expect(journal).not.toContain("$(x)");
  await killedAt(/\] Undo: Admit/, "--rollback");
  expect(await attempt("--rollback --yes")).toEqual(success(/Rolled back/));
  expect(await snapshot()).toEqual(before);
});

test("a command that is killed in each of its stages is completed by repeating it", async () => {
  const stages = ["Create the redo", "Configure", "Add it to the files", "Write it", "Admit it"];
  for (const stage of stages) await killedAt(new RegExp(`\\] ${stage}`));
  await killedWhileStarting("dmcss");
  const rollback = skein(`${line} --yes --rollback`);
  await rollback.printed(/\] Undo: Admit/);
  await run(0, "until pgrep -f 'lib/dmcssm[.]mjs'; do sleep 0.02; done");
  await rollback.kill("SIGKILL");
  await killedWhileStarting("dmasmsvr");
  expect(await attempt("--yes")).toEqual(success(/Will resume.*Node 2 serves at 203.0.113.103:5236/s));
  ledger.addWriter(node(2));
  await expectServing(node(2));
  expect(await attempt("--yes")).toEqual(success(/already node 2/));
  expect(await run(0, "cat dmcssm.ini")).toContain("CSSM_CSS_IP = 203.0.113.103:9341");
  expect(await run(2, "grep -al DM_PASSWORD /proc/[0-9]*/environ 2>/dev/null || true")).toBe("");
});

test("run on a node, it adds a fourth host and needs no --node", async ({ annotate }) => {
  await install(3);
  await attachDisks(3);
  const key = await readFile(hosts.keyFile, "utf8");
  await run(1, `umask 077; printf %s ${quote(key)} >~/.ssh/id_ed25519`);
  const startMs = performance.now();
  ledger.longestSilenceMs = 0;
  expect(await run(1, `DM_PASSWORD=${quote(password)} skein dsc add-node 203.0.113.104 --yes`)).toContain("Node 3 serves");
  const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
  await annotate(`added in ${seconds} s; at most ${Math.round(ledger.longestSilenceMs)} ms without a commit`);
  ledger.addWriter(node(3));
  await expectServing(node(2), node(3));
  expect(ledger.figures.get(2)?.lastFailure).toBe("");
});

test("it refuses while a node is down, and adds a removed host again", async () => {
  await monitor("ep halt GRP_DSC.DSC2");
  expect(await attempt("--yes")).toEqual(failure(/check that every node serves.*DSC2: not running.*next: /s));
  await monitor("shrink node 2");
  await expect.poll(() => serverCountOn(2), patiently).toBe("0\n");
  expect(await attempt("--yes")).toEqual(success(/Node 2 serves/));
  await expectServing(node(2), node(3));
});
