import { sql } from "@skein/servers";
import { test } from "vitest";
import { type DumpTool, expectRoundTrip, runTool } from "./dump-round-trip.ts";

const mydumper: DumpTool = async (from, to, folder) => {
  await runTool("mydumper", from, ["--database=shop", `--outputdir=${folder}`]);
  // mydumper 0.10 writes no sql_mode into its files, and the data has zero dates and an id of 0.
  await sql(to, "SET GLOBAL sql_mode = 'NO_AUTO_VALUE_ON_ZERO'");
  await runTool("myloader", to, [`--directory=${folder}`]);
};

// mydumper 0.10 skips the views of a server whose version says TiDB.
test("mydumper and myloader carry tables to tidb-server and back", () => expectRoundTrip(mydumper, { dumpsOurViews: false }));
