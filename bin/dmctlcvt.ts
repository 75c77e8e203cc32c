import { runDmctlcvt } from "../packages/shared-disk/src/database/dmctlcvt.ts";
import { runProgram } from "../packages/shared-disk/src/process/main.ts";

await runProgram("dmctlcvt", runDmctlcvt);
