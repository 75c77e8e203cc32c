import { hostErrors } from "../errors/host-errors.ts";
import type { Instance } from "../topology/types.ts";

/** Replaces `{{.DeployDir}}` and the like in a command or a path. */
export function fillTemplate(template: string, instance: Instance): string {
  const fields = new Map(
    Object.entries({
      ID: instance.id,
      Name: instance.name,
      Role: instance.role,
      Host: instance.host,
      ManageHost: instance.manageHost,
      Port: String(instance.port),
      StatusPort: String(instance.statusPort),
      DeployDir: instance.deployDir,
      DataDir: instance.dataDirs.join(","),
      LogDir: instance.logDir,
      ServiceName: instance.unit,
    }).filter(([, value]) => value !== ""), // `rm -r {{.DataDir}}/*` must never see an empty path
  );
  return template.replaceAll(/\{\{\s*(?:\.(\w+)|"([^"]*)")\s*\}\}/g, (_, name: string, literal: string | undefined) => {
    const value = literal ?? fields.get(name);
    if (value === undefined) throw hostErrors.unknownField([name, instance.id, [...fields.keys()].join(", ")]);
    return value;
  });
}
