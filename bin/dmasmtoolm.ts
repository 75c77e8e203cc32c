import { runDmasmtool } from "../packages/shared-disk/src/asmtool/dmasmtool.ts";
import { runProgram } from "../packages/shared-disk/src/process/main.ts";

await runProgram("dmasmtoolm", runDmasmtool);
