/** The commands of a client that has logged in. */
import { ShortInputError } from "@skein/base";
import { decodeUtf8, fromCharset, notSupported, stringType, toCharset } from "@skein/expression";
import { type ByteString, quoteIdentifier } from "@skein/mysql";
import { ok } from "../context/result.ts";
import type { Login, Peer } from "../session/activity.ts";
import { largeRequestBytes } from "../session/large-requests.ts";
import type { Request } from "../session/request.ts";
import { Session } from "../session/session.ts";
import type { SqlService } from "../session/sql-service.ts";
import { Bindings } from "./bindings.ts";
import { ClientFile } from "./client-file.ts";
import { columnPacket } from "./columns.ts";
import { protocolErrors } from "./errors.ts";
import { byteString, FieldReader, u16, u32 } from "./fields.ts";
import type { PacketStream } from "./packet-stream.ts";
import { capability, type Ending, endPacket, errorPacket, okPacket } from "./packets.ts";
import { ResultWriter, statusOf, writeColumns } from "./result-writer.ts";
import type { RowFormat } from "./rows.ts";

export const command = {
  quit: 1,
  useDatabase: 2,
  query: 3,
  listFields: 4,
  statistics: 9,
  kill: 12,
  ping: 14,
  changeUser: 17,
  binlogDump: 18,
  prepare: 22,
  execute: 23,
  longData: 24,
  closeStatement: 25,
  resetStatement: 26,
  setOption: 27,
  binlogDumpGtid: 30,
  resetConnection: 31,
} as const;

const parameterColumn = { name: "?", type: stringType() };

export class Commands implements AsyncDisposable {
  readonly session: Session;
  readonly #service: SqlService;
  readonly #stream: PacketStream;
  readonly #bindings: Bindings;
  readonly #sendsFiles: boolean;
  readonly #ending: Ending;
  #allowsMany: boolean;
  #lastStatementId = 0;
  #file: ClientFile | null = null;

  constructor(service: SqlService, stream: PacketStream, peer: Omit<Peer, "readFile">, login: Login, capabilities: number) {
    this.#service = service;
    this.#stream = stream;
    this.#bindings = new Bindings(service.globals.number("max_allowed_packet"));
    this.#sendsFiles = (capabilities & capability.localFiles) !== 0;
    this.#ending = (capabilities & capability.deprecateEof) === 0 ? "eof" : "ok";
    this.#allowsMany = (capabilities & capability.multiStatements) !== 0;
    this.session = new Session(service, { ...peer, readFile: (name) => this.#requestFile(name) }, login);
  }

  /** Writes the answer, which may be an error. */
  async answer(packet: Buffer): Promise<void> {
    try {
      using _turn =
        packet.length > largeRequestBytes ? await this.#service.largeRequests.admit(this.session.settings.schemaLockWaitMs) : null;
      if (packet[0] === command.query) await this.#query(packet.toString("latin1", 1));
      else await this.#dispatch(new FieldReader(packet));
    } catch (error) {
      const failure = this.session.report(error instanceof ShortInputError ? protocolErrors.malformedPacket() : error);
      this.#stream.write(errorPacket(failure, this.session.settings.resultsCharset));
    }
  }

  writeOk(): void {
    this.#stream.write(okPacket(ok, statusOf(this.session), 0));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.session[Symbol.asyncDispose]();
  }

  #dispatch(reader: FieldReader): Promise<void> | void {
    const code = reader.u8();
    switch (code) {
      case command.execute:
        return this.#execute(reader);
      case command.prepare:
        return this.#prepare(byteString(reader.rest()));
      case command.longData:
        return this.#addLongData(reader.u32(), reader.u16(), reader.rest());
      case command.resetStatement:
        return this.#resetStatement(reader.u32());
      case command.closeStatement:
        return this.#closeStatement(reader.u32());
      case command.ping:
        return this.writeOk();
      case command.useDatabase:
        this.session.use(decodeUtf8(fromCharset(byteString(reader.rest()), this.session.settings.clientCharset)));
        return this.writeOk();
      case command.listFields:
        return this.#listFields(reader.terminatedString());
      case command.kill:
        return this.#query(`KILL ${reader.u32()}`);
      case command.statistics:
        return this.#statistics();
      case command.setOption:
        this.#allowsMany = reader.u16() === 0;
        return this.#stream.write(endPacket(this.#ending, statusOf(this.session), 0));
      case command.binlogDump:
      case command.binlogDumpGtid:
        throw notSupported("the binary log");
      default:
        throw protocolErrors.unknownCommand(code);
    }
  }

  async #query(text: ByteString): Promise<void> {
    for (const request of this.session.parse(text, this.#allowsMany)) await this.#run(request, "text");
  }

  async #run(request: Request, format: RowFormat): Promise<void> {
    const writer = new ResultWriter(this.#stream, this.session, this.#ending, format);
    let result = ok;
    try {
      result = await this.session.execute(request, writer);
    } finally {
      if (this.#file !== null) await this.#file.skipRest();
      this.#file = null;
    }
    writer.finish(result, request.statement.parsed.last);
    if (this.#stream.isCongested) await this.#stream.drain(this.session.variables.number("net_write_timeout") * 1000);
  }

  #prepare(text: ByteString): void {
    const prepared = this.session.prepare(text);
    const id = ++this.#lastStatementId;
    this.session.prepared.add(id, prepared);
    const { columns, parameterCount } = prepared;
    this.#stream.write(`\0${u32(id)}${u16(columns.length)}${u16(parameterCount)}\0${u16(0)}`);
    if (parameterCount > 0)
      writeColumns(
        this.#stream,
        this.session,
        this.#ending,
        Array.from({ length: parameterCount }, () => parameterColumn),
      );
    if (columns.length > 0) writeColumns(this.#stream, this.session, this.#ending, columns);
  }

  #execute(reader: FieldReader): Promise<void> {
    const id = reader.u32();
    const { statement, database, parameterCount } = this.session.prepared.get(id, "EXECUTE");
    // The cursor type and the iteration count. A client that asks for a cursor sees from the status that it gets all rows instead.
    reader.skip(5);
    const parameters = this.#bindings.read(id, parameterCount, reader, this.session.settings);
    return this.#run({ statement, database, parameters, text: statement.parsed.text }, "binary");
  }

  #addLongData(id: number, index: number, piece: Uint8Array): void {
    if (index < (this.session.prepared.find(id)?.parameterCount ?? 0)) this.#bindings.addLongData(id, index, piece);
  }

  #resetStatement(id: number): void {
    this.session.prepared.get(id, "RESET");
    this.#bindings.dropLongData(id);
    this.writeOk();
  }

  #closeStatement(id: number): void {
    this.session.prepared.remove(id);
    this.#bindings.forget(id);
  }

  #listFields(table: ByteString): void {
    const { columns } = this.session.prepare(`SELECT * FROM ${quoteIdentifier(table)}`);
    const noDefault = "\xfb";
    for (const column of columns) this.#stream.write(columnPacket(column, this.session.settings.resultsCharset) + noDefault);
    this.#stream.write(endPacket(this.#ending, statusOf(this.session), 0));
  }

  #statistics(): void {
    const { statistics, sessions } = this.#service;
    this.#stream.write(
      `Uptime: ${statistics.uptimeSeconds}  Threads: ${sessions.size}  Questions: ${statistics.statements}  Slow queries: ${statistics.slowStatements}`,
    );
  }

  #requestFile(name: ByteString): ClientFile {
    const { variables } = this.session;
    if (!this.#sendsFiles || !variables.isOn("local_infile")) throw protocolErrors.localFilesDisabled();
    this.#file = new ClientFile(
      this.#stream,
      toCharset(name, variables.settings.clientCharset),
      variables.number("net_read_timeout") * 1000,
    );
    return this.#file;
  }
}
