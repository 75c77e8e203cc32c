/** `skein dsc add-node` with an SSH password, on a cluster with mirrors, archives and a private network. */
import { quote } from "@skein/operator";
import { Ledger } from "@skein/shared-disk";
import { afterAll, afterEach, expect, test } from "vitest";
import { startTestHosts } from "../operator/hosts/test-hosts.ts";
import { servingCheck } from "../support/shared-disk-cluster.ts";
import { hostCluster } from "./host-cluster.ts";

await using starting = new AsyncDisposableStack();
const hosts = starting.use(await startTestHosts(3));
const { run, install, attachDisks, node, skein } = await hostCluster(hosts, { isElaborate: true });
const ledger = starting.use(await Ledger.create(hosts.world.clock, node(0)));
await install(2);
await attachDisks(2);
const running = starting.move();
afterAll(() => running.disposeAsync());
const expectServing = servingCheck(ledger);
for (const seqno of [0, 1]) ledger.addWriter(node(seqno));

const newHost = "203.0.113.103";
const nodes = "--node 203.0.113.101 --node 203.0.113.102";

function begin(flags: string, password = hosts.password) {
  const command = skein(`dsc add-node ${newHost} --user admin --password --yes ${flags}`);
  command.child.stdin?.end(`${password}\n`);
  return command;
}

async function attempt(flags: string, password?: string): Promise<string> {
  const command = begin(flags, password);
  const { code } = await command.child.exited;
  return `${command.output}exit ${code}`;
}

afterEach(async () => {
  await expectServing(node(0), node(1));
  expect([0, 1].map((seqno) => ledger.figures.get(seqno)?.lastFailure)).toEqual(["", ""]);
});

test("mistakes in the options are named before anything changes", async () => {
  expect(await attempt(`${nodes} --address 10.0.2.103`, "wrong")).toMatch(/refused the password.*--user.*exit 1$/s);
  expect(await attempt("--node 203.0.113.101 --address 10.0.2.103")).toMatch(/10.0.2.102.*--node.*exit 1$/s);
  expect(await attempt(`${nodes} --address 10.0.2.133 --dry-run`)).toMatch(/10.0.2.133.*--address.*exit 1$/s);
  expect(await attempt(`${nodes} --address 10.0.2.102 --dry-run`)).toMatch(/10.0.2.102.*--address.*exit 1$/s);
  expect(await attempt(`${nodes} --dry-run`)).toMatch(/other nodes will reach it at 203.0.113.103.*exit 0$/s);
});

const line = `${nodes} --address 10.0.2.103`;

test("a disk that has left its group need not be attached to the new host", async () => {
  const tool = (statement: string) => run(0, `dmasmtoolm dmdcr.ini RET_FLAG=1 <<<${quote(statement)}`);
  await run(0, `truncate -s 4096M /dev/raw/raw8; dmasmcmdm RET_FLAG=1 <<<"create asmdisk '/dev/raw/raw8' 'LOG2'"`);
  await run(0, "cp --sparse=always /dev/raw/raw6 /mnt/shared/retired");
  await tool("alter diskgroup DMLOG replace asmdisk DMASMLOG1 with '/dev/raw/raw8'\nwait diskgroup DMLOG");
  // As if it had been away while it was replaced.
  await run(0, "mv /mnt/shared/retired /dev/raw/raw6");
  await hosts.on(newHost, "rm /dev/raw; mkdir /dev/raw; ln -s /mnt/shared/raw/raw[1-57] /dev/raw");
  expect(await attempt(`${line} --dry-run`)).toMatch(/cannot read and write the disks DMASMLOG2 in.*exit 1$/s);
  await hosts.on(newHost, "ln -s /mnt/shared/raw/raw8 /dev/raw");
  expect(await attempt(`${line} --dry-run`)).toMatch(/Will add.*exit 0$/s);
});

test("the error for a new host that stops answering says that the addition was rolled back", async () => {
  const command = begin(line);
  await command.printed(/\] Add it to the files/);
  await hosts.on(newHost, "systemctl stop ssh.socket ssh || systemctl stop ssh; pkill '^sshd' || true");
  await command.child.exited;
  await hosts.on(newHost, "systemctl start ssh");
  expect(command.output).toMatch(/code=80201.*\nThe operation was rolled back. Check that the host is up, and --ssh-port/s);
});

test("a rollback that cannot reach a node stops, and --force skips nothing but its files", async () => {
  const killed = begin(line);
  await killed.printed(/\] Start its servers/);
  await killed.kill("SIGKILL");
  await hosts.on("203.0.113.101", "systemctl stop ssh.socket ssh || systemctl stop ssh");
  expect(await attempt(`${line} --rollback --force`)).toMatch(/Undo: Admit.*203.0.113.101.*unfinished.*exit 1$/s);
  await hosts.on("203.0.113.101", "systemctl start ssh");
  await hosts.on("203.0.113.102", "systemctl stop ssh.socket ssh || systemctl stop ssh");
  expect(await attempt(`${line} --rollback`)).toMatch(/Input SSH password.*\[1\/\d\] Undo.*203.0.113.102.*exit 1$/s);
  expect(await attempt(`${line} --rollback --force`)).toMatch(/Warning: .*203.0.113.102.*Rolled back.*exit 0$/s);
  expect(await run(0, "cat dmasvrmal.ini dsc0_config/*.ini; dmasmtoolm dmdcr.ini <<<'ls +DMLOG/log'")).not.toMatch(/(ASM|DSC)2/);
  await hosts.on("203.0.113.102", "systemctl start ssh");
});

test("the new node uses the private network, has mirrored logs, and archives its redo", async () => {
  expect(await attempt(line)).toMatch(/Node 2 serves at 203.0.113.103:5236.*exit 0$/s);
  ledger.addWriter(node(2));
  await expectServing(node(2));
  await using connection = await node(2).connect();
  await connection.execute("alter system archive log current");
  const column = async (query: string) => (await connection.query(query)).rows.flat();
  expect(await column("select distinct EP_HOST from V$DCR_EP where EP_NAME in ('CSS2', 'ASM2')")).toEqual(["10.0.2.103"]);
  for (const pattern of ["+DMLOG/log/DSC2%", "+DMDATA/arch/DSC2/%"])
    expect(await column(`select distinct REDUNDANCY from V$ASMFILE where PATH like '${pattern}'`), pattern).toEqual(["NORMAL"]);
  expect(await run(1, "cat dsc1_config/dmarch.ini")).toMatch(/ARCH_DEST += DSC2\nARCH_INCOMING_PATH += \+DMDATA\/arch\/DSC2\n/);
});
