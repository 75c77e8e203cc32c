/** What a cutover needs of the old side's account, as far as its grants show it. */
import type { Grants } from "../../check/core/grants.ts";

export interface Account {
  readonly grants: Grants;
  readonly flavor: "mysql" | "mariadb";
}

const checkpointPrivileges = ["CREATE", "DELETE", "DROP", "INSERT", "SELECT", "UPDATE"];
const schemaChangePrivileges = ["ALTER", "CREATE", "DROP", "INDEX"];

/** Without these, a way back would fail after writes have stopped, or would not notice a trigger. */
export function lackingForWayBack({ grants, flavor }: Account, metaSchema: string, schemas: readonly string[]): string[] {
  const overrides = flavor === "mariadb" ? ["READ_ONLY ADMIN"] : ["CONNECTION_ADMIN", "SUPER"];
  return [
    ...(overrides.some((name) => grants.has(name)) ? [] : [`${overrides.join(" or ")} on *.*`]),
    ...lacking(grants, checkpointPrivileges, [metaSchema]),
    // MariaDB shows a trigger to everybody who may write to its table.
    ...(flavor === "mysql" ? lacking(grants, ["TRIGGER"], schemas) : []),
  ];
}

export function lackingForSchemaChanges({ grants, flavor }: Account, schemas: readonly string[]): string[] {
  return lacking(grants, [...schemaChangePrivileges, ...(flavor === "mysql" ? ["REFERENCES"] : [])], schemas);
}

/** Servers leave out what an account may not see, without an error. */
export function hiddenKinds({ grants }: Account, schemas: readonly string[]): string[] {
  const hasOnAll = (name: string) => schemas.every((schema) => grants.has(name, schema));
  const isVisible = { triggers: hasOnAll("TRIGGER"), routines: grants.has("SELECT") || hasOnAll("EXECUTE"), events: hasOnAll("EVENT") };
  return Object.entries(isVisible).flatMap(([kind, isShown]) => (isShown ? [] : [kind]));
}

function lacking(grants: Grants, privileges: readonly string[], schemas: readonly string[]): string[] {
  return schemas.flatMap((schema) => {
    const names = privileges.filter((name) => !grants.has(name, schema));
    return names.length === 0 ? [] : [`${names.join(", ")} on \`${schema}\`.*`];
  });
}
