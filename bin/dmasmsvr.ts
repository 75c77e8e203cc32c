import { runDmasmsvr } from "../packages/shared-disk/src/asm/dmasmsvr.ts";
import { runProgram } from "../packages/shared-disk/src/process/main.ts";

await runProgram("dmasmsvr", runDmasmsvr);
