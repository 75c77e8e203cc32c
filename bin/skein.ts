/** Launcher of skein in an installation, which has no tests, benchmarks or packaging. */

import { certsCommand } from "../packages/cli/src/certs/certs-command.ts";
import { dashboardCommand } from "../packages/cli/src/certs/dashboard-command.ts";
import { compareCommand } from "../packages/cli/src/compare/compare-command.ts";
import { demoCommand } from "../packages/cli/src/demo/demo-command.ts";
import { dscCommand } from "../packages/cli/src/dsc/dsc-command.ts";
import { explainCommand } from "../packages/cli/src/explain/explain-command.ts";
import { playgroundCommand } from "../packages/cli/src/playground/playground-command.ts";
import { runSkein } from "../packages/cli/src/run-skein.ts";

await runSkein([
  demoCommand,
  compareCommand(process.env),
  dscCommand(process),
  playgroundCommand,
  certsCommand,
  dashboardCommand(process.env),
  explainCommand,
]);
