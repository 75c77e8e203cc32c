import { type Secret, TaskGroup } from "@skein/base";
import { type Address, formatAddress } from "../config/address.ts";
import type { CssmIni } from "../config/cssm-ini.ts";
import type { Tool } from "../config/tool.ts";
import { controlCss, isControlSilent } from "../css/core/election.ts";
import { activeSeqnos, type Picture } from "../css/core/picture.ts";
import { cssErrors } from "../css/errors.ts";
import { type CssCalls, type CssStatus, stamp } from "../css/protocol.ts";
import { endpointName, hostOf } from "../dcr/core/cluster-config.ts";
import { passwordKey } from "../dcr/password.ts";
import { type Text, text } from "../text.ts";
import { type CssConnection, connectToCss } from "../voting/css-connection.ts";
import { monitorErrors } from "./errors.ts";

export interface Css {
  readonly seqno: number;
  readonly name: string;
  readonly address: Address;
  readonly connection: CssConnection<CssCalls>;
}

type Change = "order" | "autoRestart" | "startup";

const allInactive = text("CSSM detected all EP inactive, the entire cluster may be faulty or the entire cluster has already exited");
const pollMs = 100;
const timeoutMs = 1000;
const electionMsMax = 10_000;
/** Longer than any limit of CSS itself. */
const commandMsMax = 20 * 60_000;

/** A monitor's connections. It also reaches nodes that dmcssm.ini does not list yet. */
export class Monitor implements AsyncDisposable {
  readonly tool: Tool;
  readonly #ini: CssmIni;
  readonly #tasks: TaskGroup;
  readonly #addresses = new Map<string, Address>();
  readonly #connections = new Map<string, Promise<Css>>();
  readonly #bySeqno = new Map<number, Css>();
  #password: Secret | null = null;

  constructor(tool: Tool, ini: CssmIni) {
    this.tool = tool;
    this.#ini = ini;
    this.#tasks = new TaskGroup(tool.signal);
    for (const address of ini.addresses) this.#addresses.set(formatAddress(address), address);
    this.#tasks.spawn((signal) => this.#keepConnected(signal));
  }

  report(line: Text, source = "monitor", timeMs = this.tool.world.clock.nowMs()): void {
    this.tool.say(`${`[${source}]`.padEnd(19)}${stamp(this.tool.localTime(timeMs))} ${line[this.tool.language]}`);
  }

  /** From the control CSS, or else from any. A frozen one keeps its connection, so the others are asked whether it still works. */
  async status(): Promise<CssStatus> {
    const asked = this.#askAll();
    const fromControl = asked.map(async (status) => ((await status).isControl ? status : Promise.reject(cssErrors.notControl())));
    const answer = Promise.any(fromControl)
      .catch(() => Promise.any(asked))
      .catch(({ errors }: AggregateError) => {
        const refusal = errors.find((error) => cssErrors.wrongOguid.is(error) || cssErrors.tooManyMonitors.is(error));
        throw refusal ?? monitorErrors.noCss([...this.#addresses.keys()].join(", "));
      });
    for (;;) {
      const { promise, resolve } = Promise.withResolvers<CssStatus | undefined>();
      const askOthers = () => Promise.any(this.#askAll()).then((other) => (isAwaitingControl(other) ? undefined : other));
      const timer = this.tool.world.clock.timer(timeoutMs, () => resolve(askOthers().catch(() => undefined)));
      const status = await Promise.race([answer, promise]).finally(() => timer.cancel());
      if (status !== undefined) return status;
    }
  }

  async control(): Promise<Css & CssStatus> {
    const status = await this.#poll(electionMsMax, () => true);
    if (status === undefined) throw absenceOfControl(await this.status());
    return { ...status, ...(await this.css(status.picture, status.seqno)) };
  }

  async css(picture: Picture, seqno: number): Promise<Css> {
    return this.#bySeqno.get(seqno) ?? this.#connect(this.#learn(picture, seqno));
  }

  async logIn(password: Secret): Promise<void> {
    const { picture, seqno } = await this.status();
    using _checked = await this.#connectAsOperator(await this.css(picture, seqno), password);
    this.#password = password;
  }

  /** After a login, each change proves the password on a connection of its own, so a password that was replaced ends the login. */
  async change<Name extends Change>(css: Css, name: Name, request: Parameters<CssCalls[Name]>[0]): Promise<ReturnType<CssCalls[Name]>> {
    if (this.#password === null) return await css.connection.call(name, request);
    using connection = await this.#connectAsOperator(css, this.#password);
    return await connection.call(name, request);
  }

  /** Survives a change of the control CSS. */
  async until(isDone: (picture: Picture) => boolean, msMax = commandMsMax): Promise<Picture> {
    const status = await this.#poll(msMax, isDone);
    if (status === undefined) throw monitorErrors.timedOut();
    return status.picture;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#tasks[Symbol.asyncDispose]();
  }

  #connectAsOperator({ address }: Css, password: Secret): Promise<CssConnection<CssCalls>> {
    const credential = { claim: { role: "operator", oguid: this.#ini.oguid }, keyOf: (salt: string) => passwordKey(password, salt) };
    return connectToCss(this.tool.world, address, credential, this.tool.signal);
  }

  #askAll(): Promise<CssStatus>[] {
    return [...this.#addresses.values()].map(async (address) => {
      const status = await (await this.#connect(address)).connection.call("status", null);
      for (const seqno of activeSeqnos(status.picture, "CSS")) if (!this.#bySeqno.has(seqno)) this.#learn(status.picture, seqno);
      return status;
    });
  }

  async #poll(msMax: number, isDone: (picture: Picture) => boolean): Promise<CssStatus | undefined> {
    const { clock } = this.tool.world;
    for (const endMs = clock.monotonicMs() + msMax; clock.monotonicMs() < endMs; await clock.sleep(pollMs, this.tool.signal)) {
      const status = await this.status();
      if (status.isControl && isDone(status.picture)) return status;
    }
    return undefined;
  }

  #learn({ state, seen }: Picture, seqno: number): Address {
    const address = { host: hostOf(state.config, "CSS", seqno), port: seen.CSS[seqno]?.beat.port ?? 0 };
    this.#addresses.set(formatAddress(address), address);
    return address;
  }

  async #keepConnected(signal: AbortSignal): Promise<void> {
    for (;;) {
      await this.tool.world.clock.sleep(1000, signal);
      await Promise.allSettled([...this.#addresses.values()].map((address) => this.#connect(address)));
    }
  }

  #connect(address: Address): Promise<Css> {
    const key = formatAddress(address);
    const known = this.#connections.get(key);
    if (known) return known;
    const { promise, resolve, reject } = Promise.withResolvers<Css>();
    this.#connections.set(key, promise);
    this.#tasks.spawn(async (signal) => {
      await this.#follow(address, resolve, signal).catch(reject);
      this.#connections.delete(key);
    });
    return promise;
  }

  /** Prints the lines of one CSS until its connection ends. */
  async #follow(address: Address, onReady: (css: Css) => void, signal: AbortSignal): Promise<never> {
    using connection = await connectToCss<CssCalls>(this.tool.world, address, { claim: { oguid: this.#ini.oguid }, keyOf: null }, signal);
    const { seqno, name, lastNote } = await connection.call("register", { name: "dmcssm" });
    const css = { seqno, name, address, connection };
    this.#bySeqno.set(seqno, css);
    onReady(css);
    try {
      for (let after = lastNote; ;)
        for (const note of await connection.call("notes", { after })) {
          // Two addresses may lead to one CSS.
          if (this.#bySeqno.get(seqno) === css) this.report(note.text, name, note.timeMs);
          after = note.id;
        }
    } finally {
      const wasCurrent = this.#bySeqno.get(seqno) === css && this.#bySeqno.delete(seqno);
      if (wasCurrent && this.#bySeqno.size === 0 && !signal.aborted) this.report(allInactive);
    }
  }
}

function absenceOfControl(status: CssStatus): Error {
  const seqno = controlCss(status.picture);
  if (seqno === undefined || !isAwaitingControl(status)) return monitorErrors.noControl();
  const { config } = status.picture.state;
  return monitorErrors.controlCutOff(endpointName(config, "CSS", seqno), hostOf(config, "CSS", seqno));
}

function isAwaitingControl({ isControl, picture }: CssStatus): boolean {
  return !isControl && controlCss(picture) !== undefined && !isControlSilent(picture);
}
