/** One dmserver's knowledge of the database: its own status, the control file, and its peers' addresses. */
import { assert, Semaphore } from "@skein/base";
import { type AsmClient, connectToAsm } from "../asm/asm-client.ts";
import { megabyte } from "../asm/core/catalog.ts";
import { asmErrors } from "../asm/errors.ts";
import type { Address } from "../config/address.ts";
import type { DcrIni } from "../config/dcr-ini.ts";
import type { Tool } from "../config/tool.ts";
import { archiveRedo } from "../database/archive-redo.ts";
import { logSetOf, logSetsOf, type Tablespace } from "../database/control-file.ts";
import { backUpControl, newestBackup, readControl, type StoredControl, writeControl } from "../database/control-store.ts";
import { type DmIni, parameterNames, parameters } from "../database/dm-ini.ts";
import { abandonedLog, OpenLogs, openDataFile } from "../database/engine-files.ts";
import { databaseErrors } from "../database/errors.ts";
import { seqnosOf } from "../dcr/core/cluster-config.ts";
import type { Resize, View } from "../dcr/core/view.ts";
import { openEngine } from "../engine/open-engine.ts";
import type { EngineStatus, SharedEngine } from "../engine/options.ts";
import { DscError, type Failure, failureOf, joinFailures } from "../errors.ts";
import type { Member, MemberHealth } from "../member/member.ts";
import type { RedoPart } from "../redo/log-ring.ts";
import { text } from "../text.ts";
import { serverErrors } from "./errors.ts";
import { type Peers, readPeers, requireUnmoved } from "./peers.ts";
import { type ParameterChange, storeParameter } from "./set-parameter.ts";

export interface Setup {
  readonly tool: Tool;
  readonly ini: DmIni;
  readonly dcrIni: DcrIni;
  readonly member: Member;
  readonly isSalvaging: boolean;
}

/** The name of both the lock and the notification. */
export const controlTopic = "control-file";

/** What a node tells the others about itself. */
export interface NodeReport extends Pick<EngineStatus, "transactions" | "lsn" | "oldestLsn" | "floorLsn" | "crashLsns" | "lockCounts"> {
  readonly name: string;
  readonly seqno: number;
  readonly hostName: string;
  readonly startedAtMs: number;
  readonly status: MemberHealth["status"];
  readonly archiveFolder: string | undefined;
}

export type NodeLatch = EngineStatus["latches"][number] & { readonly seqno: number };

export class Instance implements AsyncDisposable {
  readonly setup: Setup;
  readonly files: AsmClient;
  readonly startedAtMs: number;
  status: MemberHealth["status"] = "OPEN";
  /** Of the last attempt to archive. */
  archiveFailure: Failure | null = null;
  control: StoredControl;
  view: View;
  peers: Peers;
  readonly #logs: OpenLogs;
  readonly #changing = new Semaphore(1);
  #engine: SharedEngine | undefined;
  #resize: { readonly seqno: number; readonly peers: Peers } | null = null;

  static async open(setup: Setup, view: View): Promise<Instance> {
    const { tool, ini, dcrIni, member } = setup;
    const peers = await readPeers(tool, ini, member.config, dcrIni.seqno);
    const files = await connectToAsm(tool, { ...dcrIni, lease: member.lease });
    // Without the connection no page can be read, and CSS cannot see that.
    files.lost.addEventListener("abort", () => void (asmErrors.connectionLost.is(files.lost.reason) && member.halt(files.lost.reason)));
    // Every recovery reads dm.ctl. It stays open, so that it cannot be removed or replaced.
    await files.open(ini.controlPath);
    const instance = new Instance(setup, { files, control: await enterDatabase(setup, files, view), view, peers });
    await instance.#startEngine();
    return instance;
  }

  private constructor(setup: Setup, parts: Pick<Instance, "files" | "control" | "view" | "peers">) {
    this.setup = setup;
    this.files = parts.files;
    this.control = parts.control;
    this.view = parts.view;
    this.peers = parts.peers;
    this.#logs = new OpenLogs(parts.files);
    this.startedAtMs = setup.tool.world.clock.nowMs();
  }

  get engine(): SharedEngine {
    assert(this.#engine !== undefined, "an open instance has an engine");
    return this.#engine;
  }

  get isControl(): boolean {
    return this.view.control === this.setup.dcrIni.seqno;
  }

  addressOf(seqno: number): Address {
    const address = this.peers.addresses.get(seqno);
    assert(address !== undefined, "every configured node has a MAL address");
    return { host: address.host, port: address.port };
  }

  report(): NodeReport {
    const { name, seqno } = this.setup.member.endpoint;
    const { startedAtMs, status } = this;
    const { transactions, lsn, oldestLsn, floorLsn, crashLsns, lockCounts } = this.engine.status();
    const counters = { lsn, oldestLsn, floorLsn, crashLsns, lockCounts };
    const archiveFolder = this.peers.archives.get(seqno)?.folder;
    return { name, seqno, hostName: this.setup.tool.hostName, startedAtMs, status, archiveFolder, transactions, ...counters };
  }

  async allReports(): Promise<NodeReport[]> {
    const others = (await this.engine.askPeers("report")) as NodeReport[];
    return [this.report(), ...others].toSorted((a, b) => a.seqno - b.seqno);
  }

  async allLatches(): Promise<NodeLatch[]> {
    return [...((await this.engine.askPeers("latches")) as NodeLatch[][]), this.#latches()].flat();
  }

  async rereadMal(joiner: number): Promise<void> {
    const { tool, ini, dcrIni, member } = this.setup;
    const read = await readPeers(tool, ini, member.config, dcrIni.seqno).catch(() => this.peers);
    const updated = <T>(known: ReadonlyMap<number, T>, found: ReadonlyMap<number, T>) =>
      new Map([...known, ...[...found].filter(([seqno]) => seqno === joiner)]);
    const { addresses, archives } = this.peers;
    this.peers = { ...this.peers, addresses: updated(addresses, read.addresses), archives: updated(archives, read.archives) };
  }

  async changeView(view: View, signal: AbortSignal): Promise<void> {
    this.view = view;
    await this.engine.changeView(view, signal);
    await this.#closeUnusedLogs();
  }

  admit(access: "read" | "write"): void {
    if (this.status === "MOUNT") throw serverErrors.mounted();
    if (access === "read") return;
    if (this.status === "SUSPEND") throw serverErrors.suspended();
    if (this.control.mode === "STANDBY") throw serverErrors.standby();
  }

  async setStatus(status: MemberHealth["status"]): Promise<void> {
    using _turn = await this.#changing.acquire();
    this.#requireNoResize();
    this.status = status;
  }

  setParameter(change: ParameterChange): Promise<void> {
    return this.#withControlLock(async () => {
      const own = await storeParameter(this.setup.tool, this.setup.ini, change);
      const failure = own ?? (await this.engine.askPeers(change)).find(Boolean);
      if (failure) throw new DscError(failure as Failure);
    });
  }

  async reloadControl(): Promise<void> {
    this.control = await readControl(this.files, this.setup.ini.controlPath);
  }

  /** One change at a time in the whole cluster. */
  async changeControl(
    change: (control: StoredControl) => StoredControl | Promise<StoredControl>,
    around = (write: () => Promise<void>, _changed: StoredControl) => write(),
  ): Promise<void> {
    const { tool, ini } = this.setup;
    await this.#withControlLock(async (lost) => {
      this.#requireNoResize();
      const changed = await change(this.control);
      lost.throwIfAborted();
      await around(() => writeControl(this.files, ini.controlPath, changed), changed);
      this.control = changed;
      await this.engine.cluster.notify(controlTopic);
      const localTime = tool.localTime(tool.world.clock.nowMs());
      await backUpControl(this.files, changed, { folder: ini.controlBackupPath, localTime, countMax: ini.values.CTL_BAK_NUM });
    });
  }

  /** `change` prepares files for this node's log, and returns all their paths. */
  async changeOwnLog(change: (paths: readonly string[]) => Promise<readonly string[]>): Promise<void> {
    const ownOf = (control: StoredControl) => logSetOf(control, this.setup.dcrIni.seqno) as Tablespace;
    const withPaths = async (control: StoredControl) => {
      const paths = await change(ownOf(control).paths);
      return { ...control, tablespaces: control.tablespaces.map((each) => (each === ownOf(control) ? { ...each, paths } : each)) };
    };
    await this.changeControl(withPaths, (write, changed) =>
      this.engine.withEmptyLog(async (log) => {
        // After a crash in between, dm.ctl must name at least as many files as the log's header, and the first must have that header.
        const isAdding = ownOf(changed).paths.length > ownOf(this.control).paths.length;
        if (isAdding) await write();
        await log.reshape(await this.#logs.open(ownOf(changed)));
        if (!isAdding) await write();
      }),
    );
    await Promise.all([this.#answer("closeLogs"), this.engine.askPeers("closeLogs")]);
  }

  prepareResize({ kind, seqno, config }: Resize): Promise<{ readonly malDigest: string }> {
    return this.#withControlLock(async () => {
      const noLogs = kind === "extend" && logSetOf(this.control, seqno) === undefined ? serverErrors.noLogSet(seqno) : null;
      const peers = await readPeers(this.setup.tool, this.setup.ini, config, this.setup.dcrIni.seqno).catch((error: unknown) => {
        // A node has one row in the table of checks, and the operator should learn of both problems at once.
        throw noLogs === null ? error : joinFailures(failureOf(error), noLogs);
      });
      requireUnmoved(this.view.members, this.peers, peers);
      if (noLogs !== null) throw noLogs;
      if (this.status !== "OPEN") this.admit("write");
      this.#resize = { seqno, peers };
      return { malDigest: peers.malDigest };
    });
  }

  commitResize({ kind }: Resize): void {
    this.peers = this.#resize?.peers ?? this.peers;
    this.#resize = null;
    if (kind === "shrink") this.#closeUnusedLogs().catch((error: unknown) => this.setup.member.halt(error));
  }

  abortResize(): void {
    this.#resize = null;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await using _files = this.files;
    await this.engine[Symbol.asyncDispose]();
  }

  async #startEngine(): Promise<void> {
    const { tool, ini, dcrIni, member } = this.setup;
    this.#engine = await openEngine({
      world: tool.world,
      seqno: dcrIni.seqno,
      addressOf: (seqno) => this.addressOf(seqno),
      data: await openDataFile(this.files, this.control),
      logs: async () => {
        const control = await readControl(this.files, ini.controlPath);
        // A DCR that was formatted again may lack a node whose redo is still needed.
        const seqnos = this.view.kind === "start" ? logSetsOf(control).map(({ node }) => node) : seqnosOf(member.config, "DB");
        const wanted = logSetsOf(control).filter(({ node }) => seqnos.includes(node));
        return new Map(await Promise.all(wanted.map(async (logSet) => [logSet.node, await this.#logs.open(logSet)] as const)));
      },
      language: tool.language,
      isSalvaging: this.setup.isSalvaging,
      onSalvage: (seqno) =>
        tool.say(text(`-SALVAGE has given up the damaged redo of node ${seqno}`, `-SALVAGE 已放弃节点 ${seqno} 损坏的联机日志`)),
      cacheBytes: ini.values.BUFFER * megabyte,
      ...(ini.values.ARCH_INI === 1 && { archive: (part) => this.#archive(part) }),
      answer: (request) => this.#answer(request),
      halt: (error) => member.halt(error),
    });
  }

  #answer(request: unknown): unknown {
    if (request === "report") return this.report();
    if (request === "latches") return this.#latches();
    if (request === "closeLogs") return this.reloadControl().then(() => this.#closeUnusedLogs());
    return storeParameter(this.setup.tool, this.setup.ini, request as ParameterChange);
  }

  #latches(): NodeLatch[] {
    return this.engine.status().latches.map((latch) => ({ ...latch, seqno: this.setup.dcrIni.seqno }));
  }

  #closeUnusedLogs(): Promise<void> {
    return this.#logs.keepOnly(logSetsOf(this.control).filter(({ node }) => this.peers.addresses.has(node)));
  }

  async #archive(part: RedoPart): Promise<void> {
    const archive = this.peers.archives.get(part.seqno) ?? this.peers.archives.get(this.setup.dcrIni.seqno);
    assert(archive !== undefined, "an archiving node has a LOCAL archive");
    try {
      await archiveRedo(this.files, archive, this.control.dbMagic, part);
      this.archiveFailure = null;
    } catch (error) {
      this.archiveFailure = failureOf(error);
      throw error;
    }
  }

  async #withControlLock<T>(run: (lost: AbortSignal) => Promise<T>): Promise<T> {
    using _turn = await this.#changing.acquire();
    await using lock = await this.engine.cluster.campaign(controlTopic, this.setup.tool.signal);
    await this.reloadControl();
    return await run(lock.lost);
  }

  #requireNoResize(): void {
    if (this.#resize !== null) throw serverErrors.resizing(this.#resize.seqno);
  }
}

/** The control node starts first and alone. It records its MUST_SYNC parameters, and later nodes compare theirs. */
async function enterDatabase({ tool, ini, dcrIni }: Setup, files: AsmClient, view: View): Promise<StoredControl> {
  const control = await readControl(files, ini.controlPath);
  if (logSetOf(control, dcrIni.seqno) === undefined) throw serverErrors.noLogSet(dcrIni.seqno);
  const own = parameterNames.filter((name) => parameters[name].mustSync).map((name) => `${name}:${ini.values[name]}`);
  if (view.kind !== "start" || view.control !== dcrIni.seqno) {
    if (own.join() !== control.syncedParameters.join()) throw serverErrors.notInSync(own.join(), control.syncedParameters.join());
    return control;
  }
  const backup = await newestBackup(files, ini.controlBackupPath);
  const abandoned = backup?.control.dbMagic === control.dbMagic ? await abandonedLog(files, backup.control, control) : null;
  if (backup !== null && abandoned !== null) throw databaseErrors.outdatedControl(abandoned, backup.path);
  const startedAt = tool.localTime(tool.world.clock.nowMs()).slice(0, 19);
  const started = { ...control, startedAt, startCount: control.startCount + 1, syncedParameters: own };
  await writeControl(files, ini.controlPath, started);
  return started;
}
