import { runDmcssm } from "../packages/shared-disk/src/monitor/dmcssm.ts";
import { runProgram } from "../packages/shared-disk/src/process/main.ts";

await runProgram("dmcssm", runDmcssm);
