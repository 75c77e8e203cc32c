/**
 * Where the records of the DCR and the voting file are. All eight nodes have their places from the start, so a resize moves nothing.
 * A running process writes only its own records: a write that arrives late can harm no other process.
 *
 *   DCR     header · the tools' lock · settings · a state for each CSS, and one for offline tools · ASM's record · a key for each CSS
 *   voting  header · a heartbeat for each endpoint
 */
import { type GroupType, groupTypes, nodesMax } from "./cluster-config.ts";

export interface Place {
  /** From the start of the disk. */
  readonly offset: number;
  /** Of each of the two copies. */
  readonly bytes: number;
}

const kilobyte = 1024;
const regionBytes = 128 * kilobyte;
const firstOffset = 8 * kilobyte * kilobyte;
const place = (region: number, kilobytes: number): Place => ({ offset: firstOffset + region * regionBytes, bytes: kilobytes * kilobyte });

export const allSeqnos: readonly number[] = Array.from({ length: nodesMax }, (_, seqno) => seqno);
export const offlineWriter = nodesMax;
export const stateWriters: readonly number[] = [...allSeqnos, offlineWriter];

export const places = {
  header: place(0, 4),
  lockContender: place(1, 4),
  lockHolder: place(2, 4),
  settings: place(3, 12),
  state: (writer: number) => place(4 + writer, 48),
  asm: place(13, 48),
  cssKey: (seqno: number): Place => ({ offset: place(14, 4).offset + seqno * 8 * kilobyte, bytes: 4 * kilobyte }),
  heartbeat: (type: GroupType, seqno: number) => place(16 + groupTypes.indexOf(type) * nodesMax + seqno, 4),
};

export const dcrPlaces: readonly Place[] = [
  places.lockContender,
  places.lockHolder,
  places.settings,
  places.asm,
  ...stateWriters.map(places.state),
  ...allSeqnos.map(places.cssKey),
];
export const votingPlaces: readonly Place[] = groupTypes.flatMap((type) => allSeqnos.map((seqno) => places.heartbeat(type, seqno)));
