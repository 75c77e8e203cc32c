import { test } from "vitest";
import { expectRoundTrip, runTool } from "./dump-round-trip.ts";

test("mysqldump carries a database to tidb-server and back", () =>
  expectRoundTrip(async (from, to, file) => {
    await runTool("mariadb-dump", from, ["--single-transaction", `--result-file=${file}`, "--databases", "shop"]);
    await runTool("mariadb", to, [`--execute=source ${file}`]);
  }));
