/** Launcher of tiup. */
import { runTiupProcess } from "../packages/operator/src/front/main.ts";

await runTiupProcess();
