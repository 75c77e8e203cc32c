import { causeText, isRecord, type World } from "@skein/base";
import { parseAddress } from "../config/address.ts";

const echoPort = 7;
const timeoutMs = 2000;

/** Probes DMDCR_LINK_CHECK_IP by TCP, which needs no privilege. A refusal proves the route as well as a connection does. */
export async function isWitnessReachable({ network, log }: World, witness: string): Promise<boolean> {
  try {
    const stream = await network.connect({ ...(parseAddress(witness, echoPort) ?? { host: witness, port: echoPort }), timeoutMs });
    stream.destroy();
  } catch (error) {
    if (!isRecord(error) || error["code"] !== "ECONNREFUSED") {
      log.warn("comm_self_link_check create socket failed", { witness, reason: causeText(error) });
      return false;
    }
  }
  log.info("comm_self_link_check success", { witness });
  return true;
}
