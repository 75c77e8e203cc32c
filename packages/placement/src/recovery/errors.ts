/** Refusals of unsafe recovery. HTTP answers carry only the message, so it includes the next step where scripts do not match on it. */
import { define } from "@skein/base";

const recovery = <const Args extends readonly unknown[]>(code: number, message: (...args: Args) => string, workaround: string) =>
  define<Args>({ code, class: "placement", scope: "internal", level: "medium", message, workaround });

export const recoveryErrors = {
  isRunning: recovery(
    63301,
    () => "[PD:unsaferecovery:ErrUnsafeRecoveryIsRunning]unsafe recovery is running",
    "Please follow it with `pd-ctl unsafe remove-failed-stores show`, or stop it with `abort`.",
  ),
  invalidInput: recovery(
    63302,
    (why: string) => `[PD:unsaferecovery:ErrUnsafeRecoveryInvalidInput]invalid input ${why}`,
    "Please check the stores with `pd-ctl store`. A store counts as connected for 20 seconds after its last heartbeat.",
  ),
  planChanged: recovery(
    63303,
    (hash: string) =>
      `[PD:unsaferecovery:ErrPlanChanged]plan ${hash} does not match the cluster now; nothing was changed; repeat the dry run`,
    "Please review the new plan and pass its hash.",
  ),
  noReport: recovery(
    63304,
    (advice: string) => `[PD:unsaferecovery:ErrNoReport]nothing was changed: ${advice}`,
    "Please start the store, or add it to the failed stores.",
  ),
  stopped: recovery(63305, (why: string) => why, "Please remove the cause and run the recovery again; it repairs only what is left."),
};
