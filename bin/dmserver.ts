import { runProgram } from "../packages/shared-disk/src/process/main.ts";
import { runDmserver } from "../packages/shared-disk/src/server/dmserver.ts";

await runProgram("dmserver", runDmserver);
