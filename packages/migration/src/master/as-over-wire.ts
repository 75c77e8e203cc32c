import { masterWire } from "../wire/wire.ts";
import type { MasterCall, MasterMethod, MasterService } from "./service-context.ts";

/**
 * The service as a follower's callers get it: a field that the protocol lacks is lost, and one that is left out has its default. The HTTP
 * handlers then behave alike on every master.
 */
export function asOverWire(service: MasterService): MasterService {
  const calls = [...masterWire.methods].map(([method, codec]): [string, MasterCall] => [
    method,
    async (request, signal) => {
      const answer = await service[method as MasterMethod](codec.decodeRequest(codec.encodeRequest(request)), signal);
      return codec.decodeResponse(codec.encodeResponse(answer));
    },
  ]);
  return Object.fromEntries(calls) as MasterService;
}
