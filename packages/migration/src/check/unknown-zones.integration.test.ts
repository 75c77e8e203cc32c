import { startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { doubtsOf, prepare } from "../sync/testing/history.ts";
import { world } from "../sync/testing/running-unit.ts";
import { checkTask } from "./check-task.ts";

test.each([startMariadb, startMysql])(
  "the prechecks and the status name tables that need a zone which the target lacks (%#)",
  async (start) => {
    await using source = await start(world);
    await using target = await startMariadb(world);
    const copied = Object.entries({
      by_column: "AS (CONVERT_TZ(utc, '+00:00', zone))",
      by_default: "DEFAULT (CONVERT_TZ(utc, '+00:00', 'Asia/Tokyo'))",
      by_name: "AS (CONVERT_TZ(utc, '+00:00', 'Asia/Tokyo'))",
      by_offset: "AS (CONVERT_TZ(utc, '+00:00', '+09:00'))",
    }).map(([name, value]) => `CREATE TABLE ${name} (id INT PRIMARY KEY, utc DATETIME, zone VARCHAR(40), here DATETIME ${value});`);
    const config = await prepare(source, target, { copied: copied.join(""), logged: "DO 0" });
    const named = (text: string) => text.match(/by_\w+(?=` uses CONVERT_TZ)/g)?.sort();
    const expected = ["by_column", "by_default", "by_name"];
    expect(named((await checkTask(world, [config], { warningsMax: 100 })).text)).toEqual(expected);
    expect(named((await doubtsOf(config)).join())).toEqual(expected);
  },
);
