/**
 * Decodes stored regions (`metapb.Region`, without heartbeat data) straight into records. Startup reads all of them, and a dozen
 * intermediate objects per region would dominate its time.
 */

import { keyText } from "@skein/base";
import { Reader } from "@skein/rpc";
import { pdErrors } from "../errors.ts";
import { isKeyAt, type KeyText } from "./keys.ts";
import { peerRoles, RegionRecord, witnessBit } from "./region-record.ts";

/** The tags of fields 1 to 5, including their wire types. */
const tag = { id: 8, startKey: 18, endKey: 26, epoch: 34, peer: 42 };

export class RegionReader {
  readonly #reader = new Reader();
  /** Regions come mostly in key order: the end of one is the start of the next. */
  #border: KeyText = "";

  set(bytes: Uint8Array): void {
    this.#reader.set(bytes);
  }

  /** The message at `start` … `end` of the bytes that were set. Throws `malformedMessage`, `invalidRegion`. */
  read(start: number, end: number): RegionRecord {
    const reader = this.#reader;
    const record = new RegionRecord();
    const peers: number[] = [];
    reader.pos = start;
    while (reader.pos < end) {
      const field = reader.u32();
      if (field === tag.id) record.id = reader.u64();
      else if (field === tag.startKey) record.start = this.#key();
      else if (field === tag.endKey) record.end = this.#key();
      else if (field === tag.epoch) this.#readEpoch(record);
      else if (field === tag.peer) this.#readPeer(peers);
      else reader.skip(field & 7);
    }
    this.#border = record.end;
    // Copied to trim the spare capacity of a grown array.
    record.peers = peers.slice();
    return record;
  }

  #key(): KeyText {
    const reader = this.#reader;
    const end = reader.embedded();
    const { bytes, pos } = reader;
    reader.pos = end;
    return isKeyAt(this.#border, bytes, pos, end) ? this.#border : keyText(bytes, pos, end);
  }

  #readEpoch(record: RegionRecord): void {
    const reader = this.#reader;
    const end = reader.embedded();
    while (reader.pos < end) {
      const field = reader.u32();
      if (field === 8) record.confVer = reader.u64();
      else if (field === 16) record.version = reader.u64();
      else reader.skip(field & 7);
    }
  }

  #readPeer(peers: number[]): void {
    const reader = this.#reader;
    const end = reader.embedded();
    let id = 0;
    let storeId = 0;
    let role = 0;
    let witness = 0;
    while (reader.pos < end) {
      const field = reader.u32();
      if (field === 8) id = reader.u64();
      else if (field === 16) storeId = reader.u64();
      else if (field === 24) role = reader.u32();
      else if (field === 32) witness = reader.bool() ? witnessBit : 0;
      else reader.skip(field & 7);
    }
    if (role >= peerRoles.length) throw pdErrors.invalidRegion(["the role of a peer is unknown"]);
    peers.push(id, storeId, role | witness, 0);
  }
}
