import { expect, test } from "vitest";
import { printMessage } from "../control/print-message.ts";
import { statusSummary, whyText } from "../control/status-summary.ts";
import { dmErrors } from "../errors.ts";
import { apiStatus } from "../openapi/task-status.ts";
import type { SyncStatus } from "../unit.ts";
import { wireSchema } from "../wire/wire.ts";
import { subtaskStatus } from "./status.ts";

function shown(count: number, accept: readonly string[] = [], excused: readonly string[] = []) {
  const warnings = Array.from({ length: count }, (_, at) =>
    dmErrors.definitionDiffers([`\`d\`.\`t${at}\``, ["index k is only in the target"]]),
  );
  const sync = {
    warnings,
    excused,
    synced: true,
    uncomparedTables: 3,
    unresolvedGroups: [],
    blocker: null,
  } as Partial<SyncStatus> as SyncStatus;
  const state = { stage: "Running", result: null } as Parameters<typeof subtaskStatus>[0]["state"];
  const sent = subtaskStatus({ name: "pay", state, step: "sync", unit: { kind: "Sync", sync }, epoch: 1, accept });
  const status = wireSchema.decode("pb.SubTaskStatus", wireSchema.encode("pb.SubTaskStatus", { ...sent })) as unknown as typeof sent;
  const source = { result: true, msg: "", sourceStatus: null, subTaskStatus: [status] };
  const list = { result: true, msg: "", sources: [source] };
  return {
    full: JSON.parse(printMessage("pb.SubTaskStatus", { ...status })) as object,
    short: statusSummary(list).tasks[0],
    why: whyText(list),
    api: apiStatus({ source, status }),
  };
}

test("every form of the status shows warnings", () => {
  const { full, short, why, api } = shown(102);
  const message = "the definition of `d`.`t0` differs in the target: index k is only in the target";
  expect(full).toMatchObject({ warnings: { total: 102, first: { length: 100, 0: { ErrCode: 26107, Message: message } } } });
  expect(short).toMatchObject({ taskStatus: "Running", warnings: expect.stringMatching(/^102 .*query-status pay/) });
  expect(why).toContain(`warning 26107 (blocking, 26107:d.t0): ${message}\n`);
  expect(why).toContain("further warnings, in the worker's log: 2\n    tables that are not compared yet: 3\n");
  expect(api).toMatchObject({ warning_count: 102, warnings: { 0: { code: 26107, class: "blocking", message } } });
});

test("a task is synced only once each blocking finding is accepted or was asked for, and those that block are listed first", () => {
  expect(shown(2, ["26107:d.t0"]).full).toMatchObject({
    sync: { synced: false },
    warnings: { blocking: ["26107:d.t1"], first: [{ Message: expect.stringContaining("`t1`") }, {}] },
  });
  const { full, why, api } = shown(2, ["26107:d.t0"], ["26107:d.t1"]);
  expect([full, api]).toMatchObject([{ sync: { synced: true } }, { sync_status: { synced: true }, blocking: [] }]);
  expect(why).toMatch(/26107 \(accepted\).*nothing blocks it/s);
});

test("without warnings, the answers have no field for them", () => {
  const { full, short, api } = shown(0);
  for (const answer of [full, short, api]) expect(answer).not.toHaveProperty("warnings");
});
