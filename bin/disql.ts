import { runDisql } from "../packages/shared-disk/src/disql/disql.ts";
import { runProgram } from "../packages/shared-disk/src/process/main.ts";

await runProgram("disql", runDisql);
