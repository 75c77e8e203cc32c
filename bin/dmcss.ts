import { runDmcss } from "../packages/shared-disk/src/css/dmcss.ts";
import { runProgram } from "../packages/shared-disk/src/process/main.ts";

await runProgram("dmcss", runDmcss);
