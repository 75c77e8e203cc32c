import { causeText, type World } from "@skein/base";
import { type Address, formatAddress } from "../config/address.ts";
import { memberErrors } from "./errors.ts";

export interface Route {
  readonly from: string;
  readonly to: string;
  /** The MAL file that gives `address`. */
  readonly file: string;
  readonly address: Address;
  /** As the peer's own file has it. */
  readonly listening: Address;
}

const timeoutMs = 3000;

/** Throws unless the peer answers where this node expects it. Another port may answer too, but it belongs to another server. */
export async function probeLink({ network }: World, { from, to, file, address, listening }: Route): Promise<void> {
  const reason = await network.connect({ ...address, timeoutMs }).then((stream) => void stream.destroy(), causeText);
  const [wanted, actual] = [formatAddress(address), formatAddress(listening)];
  if (reason === undefined && address.port === listening.port) return;
  throw reason !== undefined && wanted === actual
    ? memberErrors.unreachable(from, to, wanted, reason)
    : memberErrors.otherAddress(from, file, to, wanted, actual);
}
