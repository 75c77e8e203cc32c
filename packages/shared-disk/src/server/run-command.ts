import { assertNever } from "@skein/base";
import { errors } from "../errors.ts";
import { serverErrors } from "./errors.ts";
import type { Instance } from "./instance.ts";
import { addLogs, addNodeLogs, dropNodeLogs, renameLogs, resizeLog } from "./log-files.ts";
import type { Command } from "./parse-command.ts";
import { checkedChange } from "./set-parameter.ts";

export async function runCommand(instance: Instance, command: Command): Promise<void> {
  switch (command.kind) {
    case "addNodeLogs":
      instance.admit("write");
      return instance.changeControl((control) => addNodeLogs(instance, control, command.files));
    case "dropNodeLogs":
      instance.admit("write");
      return dropNodeLogs(instance, command.seqno);
    case "addLogs":
      return addLogs(instance, command.files);
    case "resizeLog":
      return resizeLog(instance, command.file);
    case "renameLogs":
      return renameLogs(instance, command.from, command.to);
    case "setStatus":
      return instance.setStatus(command.status);
    case "setMode":
      return instance.changeControl((control) => {
        if (instance.status !== "MOUNT") throw serverErrors.notMounted();
        return { ...control, mode: command.mode };
      });
    case "setParameter":
      return instance.setParameter(checkedChange(command.scope, command.name, command.value));
    case "stopInstance":
      return instance.setup.member.requestStop("node");
    case "checkpoint":
      return instance.engine.checkpoint();
    case "unsupported":
      throw serverErrors.unsupported(command.what);
    case "malformed":
      throw errors.malformed(command.form);
    default:
      return assertNever(command);
  }
}
