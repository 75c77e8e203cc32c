import { expect, test } from "vitest";
import { startRelayFixture } from "./relay-fixture.ts";

test("a task switches to the relay log under load, and reads from it what the source has purged", async () => {
  await using relay = await startRelayFixture();
  const { must, from } = relay;
  await relay.startTask("shop");
  {
    await using _ = await relay.load("shop");
    for (const command of ["start-relay", "stop-relay", "start-relay"]) {
      await must(command, "-s", "src");
      await relay.reads("shop", command === "start-relay" ? "local" : "remote");
    }
  }
  await relay.expectSameBytes();
  await relay.converged("shop");

  await must("pause-task", "shop");
  await from.query("INSERT shop.bag VALUES (1); ALTER TABLE shop.t ADD n INT; UPDATE shop.t SET n = id");
  const last = await relay.purgeSource();
  expect(await must("purge-relay", "-s", "src", "--sub-dir", "1", "-f", last)).toContain("a task still needs them");
  await must("resume-task", "shop");
  await relay.converged("shop");

  await must("pause-task", "shop");
  expect(await must("purge-relay", "-s", "src", "--sub-dir", "1", "-f", last)).toBe("");
  expect(await relay.files()).toEqual([last]);
}, 240_000);
