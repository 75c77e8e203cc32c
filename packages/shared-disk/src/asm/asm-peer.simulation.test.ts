import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import { admit } from "../link/handshake.ts";
import { answerCalls } from "../voting/css-connection.ts";
import { AsmPeer } from "./asm-peer.ts";
import { asmErrors } from "./errors.ts";

/** Makes a call during a cut of 28 s, after which the old connection stays silent, as while TCP backs off. */
async function callDuringCut(name: string) {
  const simulation = new Simulation({ seed: 1 });
  const [server, address] = [simulation.world("server"), { host: "server", port: 7236 }];
  const demand = () => ({ key: "key", refusal: asmErrors.denied });
  await server.network.listen(address, (stream) => admit(server, stream, demand, () => answerCalls(server, stream, async () => "done")));
  const peer = new AsmPeer(simulation.world("client"), address, "key");
  await simulation.pass(1000);
  simulation.network.isCut = () => true;
  const outcome = peer.call(name, {}).catch((error: unknown) => error);
  await simulation.pass(28_000);
  simulation.network.isCut = () => false;
  await simulation.pass(4000);
  expect(peer.silenceMs).toBeLessThan(1000);
  expect(await simulation.complete(peer.call("catalog", {}))).toBe("done");
  simulation.network.heal();
  return simulation.complete(outcome);
}

test.each(["catalog", "grow"])("a stalled connection is replaced, and %s is given up so that it can be repeated", async (name) => {
  expect(await callDuringCut(name)).toSatisfy((error) => asmErrors.connectionLost.is(error));
});

test("a change that cannot be repeated still gets its answer", async () => {
  expect(await callDuringCut("create")).toBe("done");
});
