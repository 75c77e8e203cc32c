/**
 * Decodes events in sequence and holds the state between them: file and offset, checksum mode, table maps and the GTIDs
 * seen so far.
 *
 *   event: timestamp u32 · type u8 · server id u32 · size u32 · end offset u32 · flags u16 · body · [CRC-32 u32]
 *
 * The end offset has only 32 bits. The decoder keeps its own count, aligned with it, to support files over 4 GiB.
 */
import { ByteReader, ShortInputError } from "@skein/base";
import { readLength } from "../../core/result-packets.ts";
import type { GtidSet } from "../../gtid/gtid-set.ts";
import { MariadbGtidSet } from "../../gtid/mariadb-gtid-set.ts";
import { decodeMysqlGtidSet, MysqlGtidSet } from "../../gtid/mysql-gtid-set.ts";
import { eventType, headerBytes } from "./event-types.ts";
import type { BinlogEvent, EventFacts, RowsEvent } from "./events.ts";
import { binlogVersion, type LogFormat, parseFormat } from "./format-event.ts";
import { parseMariadbGtidEvent, parseMysqlGtid, parseTaggedGtid } from "./gtid-event.ts";
import { MalformedBinlogError } from "./malformed.ts";
import { firstOffset, type Position } from "./position.ts";
import { parseQuery, startTransactionClause } from "./query-event.ts";
import { endsStatement, parseRows, type RowsTools } from "./rows-event.ts";
import { parseTableMap, type TableMap } from "./table-map.ts";
import type { BinlogTools } from "./tools.ts";

const threadSpecificFlag = 0x04;
const artificialFlag = 0x20;
const ignorableFlag = 0x80;
/** Table maps that are remembered from earlier statements, so that they need no parsing when they come again. */
const tablesMax = 4096;
/** The CRC-32 of any bytes that are followed by their own. */
const crcResidue = 0x2144_df1c;

/** A compressed transaction. The caller unpacks it and passes its events to `decodeInner`. */
export interface Payload {
  readonly kind: "payload";
  readonly compression: "zstd" | "none";
  readonly data: Buffer;
  readonly uncompressedBytes: number;
}

export interface DecoderOptions {
  readonly tools: BinlogTools;
  /** Events are read from a file, not from a server's stream. */
  readonly fromFile: boolean;
  readonly start: Position;
  /** Whether events have checksums before a format description says so: in streams the first one is an artificial rotation. */
  readonly hasChecksums?: boolean;
  /** Largest event, and largest unpacked part of one. */
  readonly eventBytesMax: number;
}

export class BinlogDecoder {
  readonly #tools: BinlogTools;
  readonly #fromFile: boolean;
  readonly #eventBytesMax: number;
  #file: string;
  #offset: number;
  #gtidSet: GtidSet | null;
  #pendingGtid: string | null = null;
  #inTransaction = false;
  #format: LogFormat;
  #payloadStart = 0;
  /** For the query event that follows. */
  #insertId: bigint | null = null;
  /** The statement behind the rows events that follow. */
  #annotation: string | null = null;
  /** The tables that were mapped since the annotation, as long as that applies. */
  readonly #annotated = new Set<TableMap>();
  readonly #tables = new Map<number, { readonly body: Buffer; readonly map: TableMap }>();
  /** A statement's maps all come before its rows, and none of them may be forgotten until it ends. */
  #isBetweenStatements = true;
  readonly #rowsTools: RowsTools = { tableOf: (id) => this.#tables.get(id)?.map, expand: (bytes) => this.#expand(bytes) };

  constructor(options: DecoderOptions) {
    this.#tools = options.tools;
    this.#fromFile = options.fromFile;
    this.#eventBytesMax = options.eventBytesMax;
    this.#format = { flavor: "mysql", serverVersion: "", hasChecksums: options.hasChecksums ?? false, tableIdBytes: 6 };
    this.#file = options.start.file;
    this.#offset = options.start.offset;
    this.#gtidSet = options.start.gtidSet;
  }

  /** After the last event. */
  get position(): Position {
    return { file: this.#file, offset: this.#offset, gtidSet: this.#gtidSet };
  }
  get isInTransaction(): boolean {
    return this.#inTransaction || this.#pendingGtid !== null;
  }
  get hasChecksums(): boolean {
    return this.#format.hasChecksums;
  }

  /** Resumes from another offset of the same file; the transaction that was in progress is forgotten. */
  seek(offset: number): void {
    this.#offset = offset;
    this.#pendingGtid = null;
    this.#inTransaction = false;
  }

  /** Decodes one complete event. The result borrows the bytes. Throws MalformedBinlogError. */
  decode(bytes: Buffer): BinlogEvent | Payload {
    return this.#guarded(bytes, true);
  }

  /** An event of a compressed transaction: no checksum, no place of its own. */
  decodeInner(bytes: Buffer): BinlogEvent {
    const event = this.#guarded(bytes, false);
    if (event.kind === "payload") throw new MalformedBinlogError("a nested compressed transaction");
    return event;
  }

  #guarded(bytes: Buffer, isOuter: boolean): BinlogEvent | Payload {
    try {
      return this.#decode(bytes, isOuter);
    } catch (error) {
      if (error instanceof MalformedBinlogError) throw error;
      if (error instanceof ShortInputError || error instanceof RangeError || error instanceof TypeError) {
        throw new MalformedBinlogError(`an event cannot be read: ${error.message}`, { cause: error });
      }
      throw error;
    }
  }

  #decode(bytes: Buffer, isOuter: boolean): BinlogEvent | Payload {
    if (bytes.length < headerBytes) throw new MalformedBinlogError(`an event of ${bytes.length} bytes`);
    const header = new ByteReader(bytes);
    const timestamp = header.u32();
    const type = header.u8();
    const serverId = header.u32();
    const sizeBytes = header.u32();
    const endOffset = header.u32();
    const flags = header.u16();
    if (sizeBytes !== bytes.length) throw new MalformedBinlogError(`an event declares ${sizeBytes} bytes but has ${bytes.length}`);
    let end = bytes.length;
    // It decides whether its own checksum is verified.
    if (type === eventType.format) this.#format = parseFormat(bytes);
    if (isOuter && this.#format.hasChecksums) {
      end -= 4;
      if (end < headerBytes) throw new MalformedBinlogError("an event without its checksum");
      this.#verify(bytes);
    }
    const before = this.#offset;
    if (isOuter) this.#advance(type, flags, endOffset, sizeBytes);
    // A stream omits unrequested events, so derive the start from this event's end.
    const startOffset = isOuter ? Math.max(before, this.#offset - sizeBytes) : this.#payloadStart;
    if (type === eventType.transactionPayload) this.#payloadStart = startOffset;
    return this.#body(type, bytes.subarray(headerBytes, end), { timestamp, serverId, sizeBytes, startOffset, flags, type });
  }

  #verify(bytes: Buffer): void {
    if (this.#tools.crc32(bytes) === crcResidue) return;
    // An open log's "in use" flag is set after the checksum is computed.
    if (bytes[4] === eventType.format && ((bytes[17] as number) & 1) === 1) {
      const closed = Buffer.from(bytes);
      closed[17] = (closed[17] as number) & 0xfe;
      if (this.#tools.crc32(closed) === crcResidue) return;
    }
    throw new MalformedBinlogError("binlog checksum mismatch, data may be corrupted");
  }

  /** Advances the offset past this event. Artificial events take no space in the file. */
  #advance(type: number, flags: number, endOffset: number, sizeBytes: number): void {
    if (type === eventType.heartbeat || type === eventType.heartbeatV2) return;
    if (type === eventType.rotate && (endOffset === 0 || (flags & artificialFlag) !== 0)) return;
    if (this.#fromFile) {
      this.#offset += sizeBytes;
      return;
    }
    if (type === eventType.format) {
      if (this.#offset <= firstOffset && endOffset !== 0) this.#offset = endOffset;
      return;
    }
    if (endOffset === 0) {
      // MariaDB 11 and later omit the end offset inside transactions.
      if ((flags & artificialFlag) === 0) this.#offset += sizeBytes;
      return;
    }
    const wrap = 0x1_0000_0000;
    let aligned = this.#offset - (this.#offset % wrap) + endOffset;
    if (aligned < this.#offset) aligned += wrap;
    this.#offset = aligned;
  }

  #facts(context: Context, endsTransaction: boolean): EventFacts {
    return {
      timestamp: context.timestamp,
      serverId: context.serverId,
      sizeBytes: context.sizeBytes,
      startOffset: context.startOffset,
      end: { file: this.#file, offset: this.#offset, gtidSet: this.#gtidSet },
      endsTransaction,
    };
  }

  /** The transaction is complete: its GTID joins the set. */
  #complete(): true {
    this.#inTransaction = false;
    const gtid = this.#pendingGtid;
    this.#pendingGtid = null;
    if (gtid !== null && this.#gtidSet !== null) {
      // An empty set has no family of its own yet.
      if (this.#gtidSet.flavor === "mysql" && this.#format.flavor === "mysql") this.#gtidSet = this.#gtidSet.add(gtid);
      else if (this.#format.flavor === "mariadb")
        this.#gtidSet = (this.#gtidSet.flavor === "mariadb" ? this.#gtidSet : new MariadbGtidSet()).add(gtid);
      else this.#gtidSet = new MysqlGtidSet().add(gtid);
    }
    return true;
  }

  #body(type: number, body: Buffer, context: Context): BinlogEvent | Payload {
    switch (type) {
      case eventType.tableMap: {
        // The events of every transaction name their facts, since spreading them would take a fifth of the time to decode.
        const { timestamp, serverId, sizeBytes, startOffset, end, endsTransaction } = this.#facts(context, false);
        return { kind: "tableMap", table: this.#tableMap(body), timestamp, serverId, sizeBytes, startOffset, end, endsTransaction };
      }
      case eventType.writeRowsV0:
      case eventType.writeRowsV1:
      case eventType.writeRowsV2:
      case eventType.writeRowsCompressedV1:
      case eventType.writeRowsCompressedV2:
        return this.#rows(body, context, "insert");
      case eventType.updateRowsV0:
      case eventType.updateRowsV1:
      case eventType.updateRowsV2:
      case eventType.partialUpdateRows:
      case eventType.updateRowsCompressedV1:
      case eventType.updateRowsCompressedV2:
        return this.#rows(body, context, "update");
      case eventType.deleteRowsV0:
      case eventType.deleteRowsV1:
      case eventType.deleteRowsV2:
      case eventType.deleteRowsCompressedV1:
      case eventType.deleteRowsCompressedV2:
        return this.#rows(body, context, "delete");
      case eventType.query:
      case eventType.queryCompressed:
        return this.#query(body, context, type === eventType.queryCompressed);
      case eventType.executeLoadQuery:
        // A query event with 13 more bytes in its fixed part, which describe the file that the events before it carried.
        return this.#query(Buffer.concat([body.subarray(0, 13), body.subarray(26)]), context, false);
      case eventType.xid: {
        const xid = body.readBigUInt64LE(0);
        const { timestamp, serverId, sizeBytes, startOffset, end, endsTransaction } = this.#facts(context, this.#complete());
        return { kind: "xid", xid, timestamp, serverId, sizeBytes, startOffset, end, endsTransaction };
      }
      case eventType.gtid:
      case eventType.anonymousGtid:
        return this.#gtid(parseMysqlGtid(body, type === eventType.anonymousGtid), context);
      case eventType.taggedGtid:
        return this.#gtid(parseTaggedGtid(body), context);
      case eventType.mariadbGtid:
        return this.#gtid(parseMariadbGtidEvent(body, context.serverId), context);
      case eventType.previousGtids:
        return this.#previous(decodeMysqlGtidSet(body), context);
      case eventType.gtidList:
        return this.#previous(parseGtidList(body), context);
      case eventType.rotate:
        return this.#rotate(body, context);
      case eventType.format:
        return this.#formatEvent(body, context);
      case eventType.rowsQuery:
        // The first byte is the length, cut to 8 bits: the rest of the event is the text.
        return { kind: "rowsQuery", sql: body.toString("utf8", 1), ...this.#facts(context, false) };
      case eventType.annotateRows:
        this.#annotation = body.toString("utf8");
        this.#annotated.clear();
        return { kind: "rowsQuery", sql: this.#annotation, ...this.#facts(context, false) };
      case eventType.heartbeat:
      case eventType.heartbeatV2:
        return this.#heartbeat(body, context);
      case eventType.xaPrepare:
        return this.#xaPrepare(body, context);
      case eventType.incident: {
        const incident = body.readUInt16LE(0);
        const length = body[2] ?? 0;
        return { kind: "incident", incident, message: body.toString("utf8", 3, 3 + length), ...this.#facts(context, false) };
      }
      case eventType.transactionPayload:
        return parsePayload(body, this.#eventBytesMax);
      case eventType.stop:
        return { kind: "stop", ...this.#facts(context, false) };
      case eventType.intvar: {
        const name = body[0] === 1 ? "LAST_INSERT_ID" : "INSERT_ID";
        if (name === "INSERT_ID") this.#insertId = body.readBigUInt64LE(1);
        return { kind: "statementContext", what: "intvar", detail: `${name} = ${body.readBigUInt64LE(1)}`, ...this.#facts(context, false) };
      }
      case eventType.rand:
        return { kind: "statementContext", what: "rand", detail: "seeds of RAND()", ...this.#facts(context, false) };
      case eventType.userVariable: {
        const length = body.readUInt32LE(0);
        const name = body.toString("utf8", 4, 4 + Math.min(length, 256));
        return { kind: "statementContext", what: "userVariable", detail: `@${name}`, ...this.#facts(context, false) };
      }
      case eventType.load:
      case eventType.newLoad:
      case eventType.createFile:
      case eventType.appendBlock:
      case eventType.execLoad:
      case eventType.deleteFile:
      case eventType.beginLoadQuery:
        return { kind: "statementContext", what: "loadData", detail: "LOAD DATA logged as a statement", ...this.#facts(context, false) };
      case eventType.startEncryption:
        if (this.#fromFile) throw new MalformedBinlogError("the binlog file is encrypted: read it through its server");
        return { kind: "other", type, ...this.#facts(context, false) };
      case eventType.ignorable:
      case eventType.binlogCheckpoint:
      case eventType.transactionContext:
      case eventType.viewChange:
        return { kind: "other", type, ...this.#facts(context, false) };
      default:
        if ((context.flags & ignorableFlag) === 0) throw new MalformedBinlogError(`unknown event type ${type}`);
        return { kind: "other", type, ...this.#facts(context, false) };
    }
  }

  #tableMap(body: Buffer): TableMap {
    const tableId = this.#format.tableIdBytes === 6 ? body.readUIntLE(0, 6) : body.readUInt32LE(0);
    if (this.#isBetweenStatements && this.#tables.size >= tablesMax) this.#tables.clear();
    this.#isBetweenStatements = false;
    const known = this.#tables.get(tableId);
    const map = known?.body.equals(body) === true ? known.map : parseTableMap(body, this.#format.tableIdBytes, this.#format.flavor);
    if (this.#annotation !== null) this.#annotated.add(map);
    if (map === known?.map) return map;
    this.#tables.set(tableId, { body: Buffer.from(body), map });
    return map;
  }

  #rows(body: Buffer, context: Context, action: RowsEvent["action"]): BinlogEvent {
    const annotation = this.#annotation;
    this.#isBetweenStatements = endsStatement(body, this.#format);
    if (this.#isBetweenStatements) this.#annotation = null;
    const { type } = context;
    const facts = this.#facts(context, false);
    return (
      parseRows(body, { type, action, annotation, written: this.#annotated, facts }, this.#format, this.#rowsTools) ?? {
        kind: "other",
        type,
        ...facts,
      }
    );
  }

  /** MariaDB's compressed parts: 0x80 | method << 4 | bytes of the length · length big endian · zlib data. */
  #expand(bytes: Buffer): Buffer {
    const head = bytes[0] ?? 0;
    const width = head & 7;
    if ((head & 0xf0) !== 0x80 || width < 1 || width > 4 || bytes.length < 1 + width) {
      throw new MalformedBinlogError("a compressed event in an unknown format");
    }
    const length = bytes.readUIntBE(1, width);
    if (length > this.#eventBytesMax) throw new MalformedBinlogError(`an event of ${length} bytes, the limit is ${this.#eventBytesMax}`);
    const plain = this.#unpack(bytes.subarray(1 + width), length);
    if (plain.length !== length) throw new MalformedBinlogError("a compressed event does not match its declared length");
    return plain;
  }

  #unpack(bytes: Buffer, bytesMax: number): Buffer {
    try {
      return this.#tools.zlib(bytes, bytesMax);
    } catch (error) {
      throw new MalformedBinlogError("a compressed event cannot be unpacked", { cause: error });
    }
  }

  #query(body: Buffer, context: Context, isCompressed: boolean): BinlogEvent {
    const fields = parseQuery(body, isCompressed ? (bytes) => this.#expand(bytes) : null, this.#format);
    const insertId = this.#insertId;
    this.#insertId = null;
    const facts = (endsTransaction: boolean): BinlogEvent => ({
      kind: "query",
      ...fields,
      insertId,
      ...((context.flags & threadSpecificFlag) === 0 ? {} : { isThreadSpecific: true }),
      ...this.#facts(context, endsTransaction),
    });
    switch (fields.role) {
      case "begin":
        this.#inTransaction = true;
        return facts(false);
      case "commit":
      case "rollback":
        return facts(this.#complete());
      case "savepoint":
        return facts(false);
      case "xa":
        if (/^\s*XA\s+(?:COMMIT|ROLLBACK)\b/i.test(fields.sql)) return facts(this.#complete());
        this.#inTransaction = true;
        return facts(false);
      case "announced":
        return facts(this.#inTransaction ? false : this.#complete());
      case "statement":
        if (this.#inTransaction) return facts(false);
        // CREATE TABLE … SELECT of MySQL: the rows follow, up to an XID.
        if (/^\s*CREATE\s+TABLE\b/i.test(fields.sql) && startTransactionClause.test(fields.sql)) {
          this.#inTransaction = true;
          return facts(false);
        }
        return facts(this.#complete());
    }
  }

  #gtid(fields: ReturnType<typeof parseMysqlGtid>, context: Context): BinlogEvent {
    this.#pendingGtid = fields.gtid;
    // MariaDB's GTID event is its BEGIN too.
    this.#inTransaction = context.type === eventType.mariadbGtid && !fields.isStandalone;
    const { timestamp, serverId, sizeBytes, startOffset, end, endsTransaction } = this.#facts(context, false);
    return {
      kind: "gtid",
      gtid: fields.gtid,
      commitTimestampUs: fields.commitTimestampUs,
      originalCommitTimestampUs: fields.originalCommitTimestampUs,
      lastCommitted: fields.lastCommitted,
      sequenceNumber: fields.sequenceNumber,
      commitId: fields.commitId,
      isStandalone: fields.isStandalone,
      isDdl: fields.isDdl,
      alterPhase: fields.alterPhase,
      transactionBytes: fields.transactionBytes,
      timestamp,
      serverId,
      sizeBytes,
      startOffset,
      end,
      endsTransaction,
    };
  }

  #previous(gtidSet: GtidSet, context: Context): BinlogEvent {
    if (this.#gtidSet === null || this.#fromFile) this.#gtidSet = gtidSet;
    return { kind: "previousGtids", gtidSet, ...this.#facts(context, false) };
  }

  #rotate(body: Buffer, context: Context): BinlogEvent {
    const offset = body.readBigUInt64LE(0);
    if (offset > BigInt(Number.MAX_SAFE_INTEGER)) throw new MalformedBinlogError(`a rotation to offset ${offset}`);
    const nextFile = body.toString("utf8", 8);
    if (nextFile === "" || nextFile.length > 512 || /[\0/]/.test(nextFile))
      throw new MalformedBinlogError("a rotation to a file without a proper name");
    const nextOffset = Number(offset);
    const isArtificial = (context.flags & artificialFlag) !== 0 || context.timestamp === 0;
    this.#tables.clear();
    if (!this.#fromFile) {
      this.#file = nextFile;
      this.#offset = nextOffset;
    }
    return { kind: "rotate", nextFile, nextOffset, isArtificial, ...this.#facts(context, false) };
  }

  /** version u16 · server version, 50 bytes · time of the start u32 · … */
  #formatEvent(body: Buffer, context: Context): BinlogEvent {
    this.#tables.clear();
    const { serverVersion, flavor, hasChecksums } = this.#format;
    const isAtStartup = body.readUInt32LE(52) !== 0;
    return { kind: "format", binlogVersion, serverVersion, flavor, hasChecksums, isAtStartup, ...this.#facts(context, false) };
  }

  #heartbeat(body: Buffer, context: Context): BinlogEvent {
    return { kind: "heartbeat", ...this.#facts({ ...context, startOffset: this.#offset, sizeBytes: body.length }, false) };
  }

  /** one phase u8 · format u32 · length u32 · length u32 · both parts */
  #xaPrepare(body: Buffer, context: Context): BinlogEvent {
    const reader = new ByteReader(body);
    const onePhase = reader.u8() === 1;
    const format = reader.u32();
    const globalLength = reader.u32();
    const branchLength = reader.u32();
    const global = Buffer.from(reader.bytes(globalLength)).toString("hex");
    const branch = Buffer.from(reader.bytes(branchLength)).toString("hex");
    return { kind: "xaPrepare", xid: `X'${global}',X'${branch}',${format}`, onePhase, ...this.#facts(context, this.#complete()) };
  }
}

interface Context {
  readonly timestamp: number;
  readonly serverId: number;
  readonly sizeBytes: number;
  readonly startOffset: number;
  readonly flags: number;
  readonly type: number;
}

/** count u32 (upper 4 bits: flags) · { domain u32 · server u32 · sequence u64 } …; a domain's newest comes last. */
function parseGtidList(body: Buffer): MariadbGtidSet {
  const reader = new ByteReader(body);
  const count = reader.u32() & 0x0fff_ffff;
  if (count * 16 > reader.left) throw new MalformedBinlogError(`a GTID list of ${count} entries in ${reader.left} bytes`);
  let set = new MariadbGtidSet();
  for (let index = 0; index < count; index++) {
    const domain = reader.u32();
    const server = reader.u32();
    set = set.add({ domain, server, sequence: reader.u64() });
  }
  return set;
}

/** { field · length · value } …: 1 size of the payload, 2 compression (0 zstd, 255 none), 3 size unpacked; 0 ends them, the payload follows. */
function parsePayload(body: Buffer, bytesMax: number): Payload {
  const reader = new ByteReader(body);
  let size: number | null = null;
  let compression = 255;
  let uncompressedBytes = 0;
  for (;;) {
    const field = readLength(reader) ?? 0;
    if (field === 0) break;
    const length = readLength(reader) ?? 0;
    const value = new ByteReader(reader.bytes(length));
    if (field === 1) size = readLength(value);
    else if (field === 2) compression = readLength(value) ?? 0;
    else if (field === 3) uncompressedBytes = readLength(value) ?? 0;
  }
  if (compression !== 0 && compression !== 255) throw new MalformedBinlogError(`a transaction compressed by method ${compression}`);
  const data = body.subarray(reader.offset);
  if (size !== null && size !== data.length) throw new MalformedBinlogError("a compressed transaction does not match its declared size");
  if (data.length > bytesMax) throw new MalformedBinlogError(`an event of ${data.length} bytes, the limit is ${bytesMax}`);
  return { kind: "payload", compression: compression === 0 ? "zstd" : "none", data, uncompressedBytes };
}
