/** `./skein` hands over to this launcher. */
import { benchCommand } from "./bench/bench-command.ts";
import { certsCommand } from "./certs/certs-command.ts";
import { dashboardCommand } from "./certs/dashboard-command.ts";
import { testCommand } from "./check/test-command.ts";
import { compareCommand } from "./compare/compare-command.ts";
import { demoCommand } from "./demo/demo-command.ts";
import { dscCommand } from "./dsc/dsc-command.ts";
import { explainCommand } from "./explain/explain-command.ts";
import { packageCommand } from "./package/package-command.ts";
import { playgroundCommand } from "./playground/playground-command.ts";
import { runSkein } from "./run-skein.ts";

await runSkein([
  demoCommand,
  compareCommand(process.env),
  dscCommand(process),
  playgroundCommand,
  certsCommand,
  dashboardCommand(process.env),
  explainCommand,
  testCommand,
  benchCommand,
  packageCommand,
]);
