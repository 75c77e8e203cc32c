/** One client, from the greeting until it leaves. */
import type { Duplex } from "node:stream";
import { ShortInputError, type TlsUpgrade } from "@skein/base";
import { framePacket } from "@skein/mysql";
import { socketAddress } from "../accounts/patterns.ts";
import type { Login } from "../session/activity.ts";
import { toSqlError } from "../session/errors.ts";
import type { Session } from "../session/session.ts";
import type { SqlService } from "../session/sql-service.ts";
import { SessionVariables } from "../session/variables/session-variables.ts";
import { type Authenticator, type Exchange, newNonce } from "./authenticator.ts";
import { Commands, command } from "./commands.ts";
import { protocolErrors } from "./errors.ts";
import { FieldReader } from "./fields.ts";
import { logIn } from "./login.ts";
import { PacketStream } from "./packet-stream.ts";
import { errorPacket, greetingPacket, readChangeUser, readLoginRequest } from "./packets.ts";
import { statusOf } from "./result-writer.ts";
import { takeTlsRequest } from "./tls-request.ts";

export interface ConnectionOptions {
  readonly service: SqlService;
  readonly authenticator: Authenticator;
  readonly tls: TlsUpgrade | null;
  readonly id: number;
  readonly address: string;
  readonly port: number;
}

const goodbyeMs = 5000;

export class Connection {
  readonly #options: ConnectionOptions;
  #socket: Duplex;
  #secured: ReturnType<TlsUpgrade> | null = null;
  #stream: PacketStream | null = null;
  #session: Session | null = null;
  #loginDeadlineMs: number;
  #isAnswering = false;
  #isDraining = false;

  constructor(socket: Duplex, options: ConnectionOptions) {
    this.#socket = socket;
    this.#options = options;
    this.#loginDeadlineMs = options.service.world.clock.monotonicMs() + this.#loginMs;
    socket.on("error", () => this.close());
    socket.on("close", () => this.close());
  }

  get isOverdue(): boolean {
    return this.#options.service.world.clock.monotonicMs() > this.#loginDeadlineMs || this.#stream?.isOverdue === true;
  }

  /** Lets a running statement or an open transaction finish, but no new one start. Call it until the connection has closed. */
  drain(): void {
    this.#isDraining = true;
    if (!this.#isAnswering && this.#socket.writableLength === 0 && this.#session?.isInTransaction !== true) this.close();
  }

  close(): void {
    this.#session?.abandon(protocolErrors.connectionLost());
    this.#socket.destroy();
  }

  /** Resolves when the connection is closed and its transaction rolled back. Failures go to the client and the log. */
  async serve(): Promise<void> {
    const { service, id, address } = this.#options;
    try {
      await this.#serveSessions(await this.#greet());
    } catch (error) {
      const failure = error instanceof ShortInputError ? protocolErrors.badHandshake("the packet is too short") : toSqlError(error);
      if (failure.errno === protocolErrors.connectionLost.errno) return;
      service.statistics.failedConnections++;
      service.world.log.warn("closing a connection", {
        connection: id,
        address,
        errno: failure.errno,
        error: failure.message.slice(0, 500),
      });
      this.#stream?.write(errorPacket(failure));
      await this.#stream?.end(goodbyeMs);
    } finally {
      this.close();
    }
  }

  get #loginMs(): number {
    return this.#options.service.globals.number("connect_timeout") * 1000;
  }

  async #greet(): Promise<Exchange> {
    const {
      service: { world, globals },
      tls,
      id,
      address,
    } = this.#options;
    const nonce = newNonce(world.random);
    const greeting = greetingPacket({
      connectionId: id,
      nonce,
      plugin: globals.get("default_authentication_plugin"),
      offersTls: tls !== null,
      status: statusOf({ settings: new SessionVariables(globals).settings, isInTransaction: false }),
    });
    this.#socket.write(framePacket(Buffer.from(greeting, "latin1"), 0));
    if (tls !== null && (await takeTlsRequest(this.#socket))) this.#secured = tls(this.#socket);
    this.#socket = this.#secured ?? this.#socket;
    this.#stream = new PacketStream(this.#socket, world.clock, globals.number("max_allowed_packet"));
    const hasTls = this.#secured !== null;
    return { stream: this.#stream, hasTls, isSecure: hasTls || address === socketAddress, nonce, timeoutMs: this.#loginMs };
  }

  /** Resetting the connection or changing the user starts a new session. */
  async #serveSessions(exchange: Exchange): Promise<void> {
    const { service, authenticator, address } = this.#options;
    let request = readLoginRequest(await exchange.stream.read(exchange.timeoutMs));
    let login = await logIn(service, authenticator, request, exchange, address);
    this.#loginDeadlineMs = Number.POSITIVE_INFINITY;
    exchange.stream.trust();
    for (;;) {
      const { packet, database } = await this.#serveSession(exchange, login, request.capabilities);
      if (packet[0] === command.quit) return;
      if (packet[0] === command.changeUser) {
        request = readChangeUser(new FieldReader(packet, 1), request);
        login = await logIn(service, authenticator, request, exchange, address);
      } else login = { ...login, database };
    }
  }

  /** Returns the command that ended the session. */
  async #serveSession({ stream }: Exchange, login: Login, capabilities: number) {
    const { service, id, address, port } = this.#options;
    await using commands = new Commands(
      service,
      stream,
      { id, address, port, cipher: this.#secured?.getCipher() ?? null, disconnect: () => this.close() },
      login,
      capabilities,
    );
    const { session } = commands;
    this.#session = session;
    commands.writeOk();
    for (;;) {
      stream.flush();
      if (stream.isCongested) await stream.drain(session.variables.number("net_write_timeout") * 1000);
      this.#isAnswering = false;
      const packet = await stream.read(session.idleMsMax);
      if (this.#socket.destroyed) throw protocolErrors.connectionLost();
      const code = packet[0];
      if (code === command.quit || code === command.changeUser || code === command.resetConnection)
        return { packet, database: session.database };
      if (this.#isDraining && !session.isInTransaction) throw protocolErrors.shuttingDown();
      this.#isAnswering = true;
      await commands.answer(packet);
    }
  }
}
