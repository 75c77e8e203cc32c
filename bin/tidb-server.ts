/** Launcher of tidb-server. */
import { runTidbServer } from "../packages/sql/src/server/main.ts";

await runTidbServer(process.argv.slice(2));
