import { runDmasmcmd } from "../packages/shared-disk/src/asmcmd/dmasmcmd.ts";
import { runProgram } from "../packages/shared-disk/src/process/main.ts";

await runProgram("dmasmcmd", runDmasmcmd);
