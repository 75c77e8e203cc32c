import { nodeWorld } from "@skein/base";
import { expect, test } from "vitest";
import { LargeRequests } from "./large-requests.ts";

test("a fifth large request waits for its turn, but not for ever", async () => {
  const requests = new LargeRequests(nodeWorld().clock);
  const [first] = await Promise.all(Array.from({ length: 4 }, () => requests.admit(1)));
  const [impatient, patient] = [requests.admit(1), requests.admit(600_000)];
  await expect(impatient).rejects.toMatchObject({ errno: 1205 });
  first?.[Symbol.dispose]();
  await patient;
});
