/** The SQL server: MySQL's protocol and dialect on a transactional storage engine. */
export { runTidbServer } from "./server/main.ts";
