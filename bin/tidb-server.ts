/** Launcher of tidb-server. */
import { runTidbServer } from "@skein/sql";

await runTidbServer(process.argv.slice(2));
