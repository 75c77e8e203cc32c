import { runDminit } from "../packages/shared-disk/src/database/dminit.ts";
import { runProgram } from "../packages/shared-disk/src/process/main.ts";

await runProgram("dminit", runDminit);
