/**
 * The server's side of the protocol on a World's network, so that simulations run the real client. It lets anybody in, and answers
 * statements from a table of patterns.
 */
import type { Duplex } from "node:stream";
import { ByteWriter, type World } from "@skein/base";
import { MysqlServerError } from "../client/errors.ts";
import { framePacket, PacketFramer, partBytesMax } from "../core/packet-framer.ts";

type Field = string | number | null;

/** A result set, or the affected rows. Columns need names only where the client looks for them. */
export type Reply = { readonly columns?: readonly string[]; readonly rows: readonly (readonly Field[])[] } | number;
/** `answer` gets the statement and the pattern's groups. It refuses by throwing a `MysqlServerError`. */
export type StatementRule = readonly [pattern: RegExp, answer: (...groups: string[]) => Reply | Promise<Reply>];

export interface SessionRules {
  /** The first that matches answers. A SET that none matches is accepted. */
  readonly statements: readonly StatementRule[];
  /** By their first byte. They send their own answers. */
  readonly commands?: Readonly<Record<number, (payload: Buffer) => void | Promise<void>>>;
  /** The connection is gone, and its last command has finished. */
  readonly onEnd?: () => void;
}

export const simulatedPort = 3306;
export const simulatedVersions = { mysql: "8.4.0", mariadb: "10.11.0-MariaDB" } as const;

/** Serves until the world's node crashes. Session ids start again with each call, as after a restart. */
export async function serveSimulated(
  world: World,
  server: { readonly host: string; readonly flavor: "mysql" | "mariadb" },
  rulesFor: (session: SimulatedSession) => SessionRules,
): Promise<void> {
  let sessions = 0;
  await world.network.listen({ host: server.host, port: simulatedPort }, (socket) => {
    const session = new SimulatedSession(++sessions, socket);
    const rules = rulesFor(session);
    let queue = Promise.resolve();
    const inTurn = (work: () => void | Promise<void>) => {
      // Thrown from the clock, a fault of the model ends the run. A client might pass over an error packet.
      queue = queue.then(work).catch((error: unknown) => {
        world.clock.timer(0, () => {
          throw error;
        });
      });
    };
    const framer = new PacketFramer(
      (bytes, start, end, sequence) => inTurn(() => session.handle(bytes.subarray(start, end), sequence, rules)),
      partBytesMax,
    );
    socket.on("data", (chunk: Buffer) => framer.feed(chunk));
    socket.once("close", () => inTurn(() => rules.onEnd?.()));
    session.send([greeting(session.id, simulatedVersions[server.flavor])]);
  });
}

const comQuit = 0x01;
const comQuery = 0x03;

export class SimulatedSession {
  readonly id: number;
  readonly #socket: Duplex;
  #sequence = 0;

  constructor(id: number, socket: Duplex) {
    this.id = id;
    this.#socket = socket;
  }

  get isOpen(): boolean {
    return this.#socket.writable;
  }

  send(payloads: readonly Uint8Array[]): void {
    if (this.isOpen) this.#socket.write(Buffer.concat(payloads.map((payload) => framePacket(payload, this.#sequence++))));
  }

  /** What was sent still arrives. */
  close(lastPacket?: Uint8Array): void {
    if (lastPacket !== undefined) this.send([lastPacket]);
    this.#socket.end();
  }

  reset(): void {
    this.#socket.destroy();
  }

  async handle(payload: Buffer, sequence: number, { statements, commands }: SessionRules): Promise<void> {
    if (!this.isOpen) return;
    this.#sequence = sequence + 1;
    const isLogin = sequence > 0;
    if (isLogin) return this.send([okPacket(0)]);
    const [command = 0] = payload;
    if (command === comQuit) return this.close();
    if (command === comQuery) return this.send(await answerTo(payload.toString("latin1", 1), statements));
    const run = commands?.[command];
    if (run === undefined) throw new Error(`the simulated server does not know command ${command}`);
    await run(payload);
  }
}

async function answerTo(sql: string, statements: readonly StatementRule[]): Promise<Uint8Array[]> {
  for (const [pattern, answer] of statements) {
    const match = pattern.exec(sql);
    if (match === null) continue;
    try {
      return replyPackets(await answer(sql, ...match.slice(1)));
    } catch (error) {
      if (error instanceof MysqlServerError) return [errorPacket(error)];
      throw error;
    }
  }
  if (/^(?:\/\*!\d+ )?SET /.test(sql)) return [okPacket(0)];
  throw new Error(`the simulated server does not know: ${sql}`);
}

const latin1 = (text: string) => Buffer.from(text, "latin1");
const autocommit = 2;
/** Long passwords and flags, protocol 4.1, transactions, secure connection. */
const capabilities = 0xa205;

export const eofPacket: Uint8Array = Uint8Array.of(0xfe, 0, 0, autocommit, 0);

export function okPacket(affectedRows: number): Uint8Array {
  return new ByteWriter().u8(0).bytes(packed(affectedRows)).u8(0).u16(autocommit).u16(0).take();
}

export function errorPacket({ errno, sqlState, serverMessage }: MysqlServerError): Uint8Array {
  return new ByteWriter()
    .u8(0xff)
    .u16(errno)
    .bytes(latin1(`#${sqlState}${serverMessage}`))
    .take();
}

function greeting(id: number, version: string): Uint8Array {
  const head = new ByteWriter()
    .u8(10)
    .bytes(latin1(`${version}\0`))
    .u32(id)
    .bytes(latin1("12345678\0"));
  return head.u16(capabilities).u8(45).u16(autocommit).zeros(13).bytes(latin1("123456789012\0")).take();
}

function replyPackets(reply: Reply): Uint8Array[] {
  if (typeof reply === "number") return [okPacket(reply)];
  const { rows, columns = (rows[0] ?? [""]).map(() => "") } = reply;
  const binaryVarchar = new ByteWriter().u8(12).u16(63).u32(255).u8(253).zeros(5).take();
  const definitions = columns.map((name) => Buffer.concat([fields(["def", "", "", "", name, name]), binaryVarchar]));
  return [packed(columns.length), ...definitions, eofPacket, ...rows.map(fields), eofPacket];
}

function fields(values: readonly Field[]): Uint8Array {
  const texts = values.map((value) => (value === null ? null : latin1(String(value))));
  return Buffer.concat(texts.flatMap((text) => (text === null ? [Uint8Array.of(0xfb)] : [packed(text.length), text])));
}

function packed(value: number): Uint8Array {
  return value < 0xfb ? Uint8Array.of(value) : new ByteWriter().u8(0xfd).u24(value).take();
}
