import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import { WriteLease } from "./write-lease.ts";

test("a write waits for a valid lease, and revoke waits for the write", async () => {
  const simulation = new Simulation({ seed: 1 });
  const { clock } = simulation.world("node");
  const lease = new WriteLease(clock);
  const events: string[] = [];
  const write = () =>
    lease
      .guard(() => clock.sleep(100))
      .then(
        () => events.push("written"),
        () => events.push("refused"),
      );
  const first = write();
  await simulation.pass(500);
  lease.renew(clock.monotonicMs() + 10);
  await simulation.pass(20);
  await simulation.complete(
    Promise.all([
      first,
      write(),
      lease
        .revoke()
        .then(() => clock.sleep(1))
        .then(() => events.push("revoked")),
    ]),
  );
  expect(events).toEqual(["refused", "written", "revoked"]);
});
