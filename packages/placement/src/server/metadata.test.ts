import { type Metastore, metastoreErrors } from "@skein/metastore";
import { expect, test } from "vitest";
import { createMetadata, type Lead } from "./metadata.ts";

const term = (value: number): Lead => ({ guard: { key: "leader", target: "createRevision", is: "=", value }, isValid: () => true });

test.each([
  ["its own term", false, 1],
  ["no later term", true, 0],
])("a write without an answer ends %s", async (_, isReelected, ends) => {
  const answer = Promise.withResolvers<never>();
  const reports: unknown[] = [];
  let lead = term(1);
  const metadata = createMetadata(
    { txn: () => answer.promise } as unknown as Metastore,
    () => "/pd/1",
    () => lead,
    (error) => reports.push(error),
  );
  const write = metadata.put("key", "value");
  if (isReelected) lead = term(2);
  answer.reject(metastoreErrors.outcomeUnknown(["Txn"]));
  await expect(write).rejects.toSatisfy(metastoreErrors.outcomeUnknown.is);
  expect(reports).toHaveLength(ends);
});
