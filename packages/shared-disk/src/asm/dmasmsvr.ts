import { TaskGroup, unlessAborted } from "@skein/base";
import type { Address } from "../config/address.ts";
import { readArguments } from "../config/arguments.ts";
import { runConsole } from "../config/console.ts";
import { type DcrIni, dcrIniOf } from "../config/dcr-ini.ts";
import { sameName } from "../config/ini.ts";
import { findInstance, type MalIni, type MalInstance, malFingerprint, malIniOf } from "../config/mal-ini.ts";
import { readIni } from "../config/read-ini.ts";
import type { Tool } from "../config/tool.ts";
import { type ClusterConfig, endpointName, endpointOf, groupOf } from "../dcr/core/cluster-config.ts";
import { places } from "../dcr/core/layout.ts";
import type { Resize, View } from "../dcr/core/view.ts";
import { Registry } from "../dcr/registry.ts";
import { errors } from "../errors.ts";
import { newKey } from "../link/handshake.ts";
import { joinCluster } from "../member/join-cluster.ts";
import type { Member, MemberHandlers, MemberHealth } from "../member/member.ts";
import { text } from "../text.ts";
import { AsmNode } from "./asm-node.ts";
import { DataDisks, loadPathOf } from "./data-disks.ts";
import { asmErrors } from "./errors.ts";
import type { AsmRecord } from "./protocol.ts";

const keywords = {
  DCR_INI: text("the path of dmdcr.ini", "dmdcr.ini 的路径"),
  "-NOCONSOLE": text("do not read commands from standard input", "以服务方式启动，不读取标准输入"),
  LISTEN_IPV6: text("no effect: DCR_EP_HOST decides", "无作用，由 DCR_EP_HOST 决定"),
};

export async function runDmasmsvr(tool: Tool): Promise<number> {
  const args = readArguments(tool, { program: "dmasmsvr", keywords, positional: "DCR_INI" });
  if (args === null) return 0;
  const dcrIni = dcrIniOf(await readIni(tool, args.optional("DCR_INI") ?? "dmdcr.ini"));
  tool.openLog("unknown", dcrIni.file);
  tool.say(`ASM SELF EPNO:${dcrIni.seqno}\nDMASMSVR V8`);
  await using registry = await Registry.open(tool, dcrIni.dcrPaths);
  const mal = await readMal(tool, dcrIni, (await registry.latestState()).config);
  const member = await joinCluster({ tool, dcrIni, type: "ASM" });
  tool.openLog(member.endpoint.name, dcrIni.file);
  await using resources = new AsyncDisposableStack();
  await using tasks = new TaskGroup();
  if (!args.has("-NOCONSOLE"))
    tasks.spawn(async (signal) => {
      const run = async (statement: string) => {
        if (statement.toLowerCase() !== "help") throw errors.syntax(statement);
        tool.say("exit");
      };
      if ((await unlessAborted(runConsole(tool, { prompt: "", run, signal }), signal)) === "exit") member.requestStop("group");
    });
  tool.say("dmasmsvr task worker thread startup\nthe ASM server is Ready.");
  await member.run(new AsmMember({ tool, dcrIni, registry, member, resources }, mal));
  return 0;
}

interface Surroundings {
  readonly tool: Tool;
  readonly dcrIni: DcrIni;
  readonly registry: Registry;
  readonly member: Member;
  readonly resources: AsyncDisposableStack;
}

class AsmMember implements MemberHandlers {
  readonly #around: Surroundings;
  #mal: MalIni;
  #preparedMal: MalIni | undefined;
  #node: AsmNode | undefined;

  constructor(around: Surroundings, mal: MalIni) {
    this.#around = around;
    this.#mal = mal;
  }

  async start(view: View): Promise<void> {
    const { tool, registry, member, resources } = this.#around;
    const { world } = tool;
    const { lease } = member;
    const { seqno, host, port } = member.endpoint;
    const saveRecord = (record: AsmRecord) => lease.guard(() => registry.disks.write(places.asm, record));
    const readRecord = async () => {
      const stored = await registry.disks.read<AsmRecord>(places.asm);
      if (typeof stored?.token === "string") return stored;
      // Release 0.2.0 stored a short number and sent it in clear. It can be replaced only while no other ASM server runs.
      if (stored && (view.kind !== "start" || view.control !== seqno)) throw asmErrors.olderGroup();
      const record = { token: newKey(world.random), currentDisks: stored?.currentDisks ?? {} };
      await saveRecord(record);
      return record;
    };
    const { token } = await readRecord();
    const disks = resources.use(new DataDisks(tool, loadPathOf(member.config, seqno), lease));
    const malAddressOf = (peer: number) => this.malOf(peer).address;
    const fileLog = tool.sideLog(`dmasm${String(seqno).padStart(2, "0")}`);
    const node = resources.use(new AsmNode({ world, fileLog, seqno, token, disks, lease, malAddressOf, readRecord, saveRecord }));
    resources.use(await world.network.listen(malAddressOf(seqno), (stream) => node.servePeer(stream)));
    resources.use(await world.network.listen({ host, port }, (stream) => node.serveClient(stream)));
    this.#node = node;
  }

  malOf(seqno: number): { file: string; address: Address } {
    return { file: this.#mal.file, address: addressIn(this.#mal, endpointName(this.#around.member.config, "ASM", seqno)) };
  }

  async rereadMal(joiner: number): Promise<void> {
    const { tool, dcrIni, member } = this.#around;
    const { instances } = await readMal(tool, dcrIni, member.config).catch(() => this.#mal);
    const isJoiner = ({ name }: MalInstance) => sameName(name, endpointName(member.config, "ASM", joiner));
    this.#mal = { ...this.#mal, instances: [...this.#mal.instances.filter((each) => !isJoiner(each)), ...instances.filter(isJoiner)] };
  }

  async changeView(view: View, signal: AbortSignal): Promise<void> {
    await this.#node?.changeView(view);
    const { seqno } = this.#around.dcrIni;
    if (view.kind === "join" && view.joined.includes(seqno) && this.#node) await unlessAborted(this.#node.requireAllDisks(), signal);
    this.#around.tool.say(`ASM Control Node EPNO:${view.control}`);
  }

  /** Clients may connect from `start` on; their calls wait for the first view. */
  async open(): Promise<void> {}

  /** Every change is durable before it is answered, so there is nothing to flush. */
  async stop(): Promise<void> {}

  async prepareResize({ config }: Resize): Promise<{ malDigest: string }> {
    this.#preparedMal = await readMal(this.#around.tool, this.#around.dcrIni, config);
    return { malDigest: malFingerprint(this.#preparedMal) };
  }

  commitResize(): void {
    this.#mal = this.#preparedMal ?? this.#mal;
  }

  abortResize(): void {
    this.#preparedMal = undefined;
  }

  health(): MemberHealth {
    const { checkIntervalSeconds, connectFailSeconds } = this.#mal;
    const linkFailSeconds = checkIntervalSeconds === 0 ? null : Math.max(checkIntervalSeconds, connectFailSeconds);
    const failedDisks = this.#node?.failedDisks ?? [];
    return { status: "OPEN", isCrashOver: true, silences: this.#node?.silences() ?? [], linkFailSeconds, failedDisks };
  }
}

async function readMal(tool: Tool, { file, malPath, seqno }: DcrIni, config: ClusterConfig): Promise<MalIni> {
  if (malPath === undefined) throw asmErrors.noMalPath(file);
  const mal = malIniOf(await readIni(tool, malPath));
  const own = endpointOf(config, "ASM", seqno);
  if (own !== undefined && findInstance(mal, own.name) === undefined) throw asmErrors.selfNotInMal(own.name, mal.file);
  for (const { name } of groupOf(config, "ASM").endpoints) addressIn(mal, name);
  return mal;
}

function addressIn(mal: MalIni, name: string): Address {
  const instance = findInstance(mal, name);
  if (instance === undefined) throw asmErrors.notInMal(mal.file, name);
  return { host: instance.host, port: instance.port };
}
