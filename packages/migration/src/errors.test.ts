import { describe, expect, test } from "vitest";
import { asCodedError, dmErrors } from "./errors.ts";

/**
 * Codes observed in a running TiDB DM. These are the defaults: a master substitutes its own class for configuration and database errors,
 * and a database error takes its connection's scope.
 */
const seen = `
  10001 database not-set high; 10005 database not-set high; 10006 database not-set high; 11006 functional internal high
  11050 functional internal high; 11111 functional internal medium; 11118 functional internal low; 11128 functional internal medium
  20001 config internal medium; 20003 config internal medium; 20008 config internal medium; 20011 config internal medium
  20013 config internal medium; 20014 config internal medium; 20019 config internal medium; 20020 config internal medium
  20023 config internal medium; 20026 config internal medium; 20031 config internal medium; 20033 config internal medium
  20038 config internal high; 20051 config internal low; 22003 binlog-op internal high; 26005 task-check internal medium
  30037 relay-unit internal high; 36024 sync-unit internal low; 36064 sync-unit internal high; 38008 dm-master internal high
  38019 dm-master internal high; 38020 dm-master internal high; 38022 dm-master internal high; 38029 dm-master internal high
  38032 dm-master internal high; 38038 dm-master internal high; 38040 dm-master internal high; 38043 dm-master internal high
  38045 dm-master internal medium; 38048 dm-master internal low; 38058 dm-master internal high; 40005 dm-worker internal medium
  40006 dm-worker internal medium; 40051 dm-worker internal high; 40054 dm-worker internal high; 40077 dm-worker internal high
  40082 dm-worker internal high; 42501 ha internal high; 43006 validator not-set medium; 44009 schema-tracker internal medium
  46003 scheduler internal medium; 46004 scheduler internal medium; 46005 scheduler internal medium; 46006 scheduler internal medium
  46007 scheduler internal medium; 46008 scheduler internal medium; 46009 dm-master internal medium; 46010 dm-master internal medium
  46012 scheduler internal medium; 46014 scheduler internal medium; 46017 dm-master internal medium; 46018 scheduler internal medium
  46020 scheduler internal high; 46021 scheduler internal high; 46022 scheduler internal high; 46028 scheduler internal low
  46029 scheduler internal low; 46033 scheduler internal low; 46035 scheduler internal low; 48001 dmctl internal high
  48002 dmctl internal medium; 49001 openapi internal high
`;

/** Codes that were not observed, with the attributes from TiDB DM's published list. */
const listed = `
  11123 functional upstream low; 11125 functional upstream medium; 20039 config internal high; 20040 config internal high
  20041 config internal high; 20042 config internal high; 20043 config internal high; 20047 config internal high
  20048 config internal high; 20049 config internal high; 20055 config internal high; 20058 config internal high
  36005 sync-unit internal medium; 36006 sync-unit internal medium; 36014 sync-unit internal high; 36025 sync-unit internal medium
  36065 sync-unit internal low; 38001 dm-master internal medium; 38035 dm-master internal high; 38042 dm-master internal high
  38050 dm-master internal high; 38051 dm-master internal high; 40069 dm-worker internal high; 40070 dm-worker internal high
  40071 dm-worker internal high; 40076 dm-worker internal high; 40079 dm-worker internal low; 44007 schema-tracker downstream medium
  46019 scheduler internal high; 46023 scheduler internal high; 46024 scheduler internal low; 46025 scheduler internal low
  46032 scheduler internal low; 48003 dmctl internal high
`;

const facts = `${seen}${listed}`
  .split(/[;\n]/)
  .map((line) => line.trim().split(" "))
  .filter((parts) => parts.length === 4)
  .map(([code, ...facts]) => [Number(code), ...facts] as [number, string, string, string]);

describe("the error table", () => {
  test("uses each code once", () => {
    const codes = Object.values(dmErrors).map(({ code }) => code);
    expect(codes.filter((code, index) => codes.indexOf(code) !== index)).toEqual([]);
  });

  test.each(facts)("%i is of class %s, scope %s, level %s", (code, ...expected) => {
    const found = Object.values(dmErrors).find((one) => one.code === code);
    expect([found?.class, found?.scope, found?.level]).toEqual(expected);
  });

  test("prints the forms that scripts know", () => {
    expect(dmErrors.loaderDir(["x:"]).message).toContain(
      "[code=20058:class=config:scope=internal:level=high], Message: loader's dir x: is invalid",
    );
    expect(dmErrors.relayChanging(["w1", "a", "b"]).message).toContain(
      "Message: relay config of worker w1 changed too often, last relay source a, new relay source b,",
    );
    expect(dmErrors.sourceHasTasks(["oa-1", ["oat"]]).message).toBe(
      "[code=46010:class=dm-master:scope=internal:level=medium], Message: source with name oa-1 still has tasks [oat], Workaround: Please `stop-task` first.",
    );
    expect(dmErrors.workerTransformation(["w4", "bound", "bound"]).message).toBe(
      "[code=46006:class=scheduler:scope=internal:level=medium], Message: invalid stage transition for dm-worker w4, from bound to bound",
    );
  });

  test("assigns 50000 to uncoded errors and keeps existing codes", () => {
    expect(asCodedError(new Error("odd")).code).toBe(50000);
    const known = dmErrors.notLeader([]);
    expect(asCodedError(known)).toBe(known);
  });
});
