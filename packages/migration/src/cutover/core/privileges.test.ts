import { expect, test } from "vitest";
import { parseGrants } from "../../check/core/grants.ts";
import { type Account, hiddenKinds, lackingForSchemaChanges, lackingForWayBack } from "./privileges.ts";

const account = (flavor: Account["flavor"], ...grants: string[]): Account => ({
  flavor,
  grants: parseGrants(grants.map((grant) => `GRANT ${grant} TO \`u\`@\`%\``)),
});

test.each([
  [account("mariadb", "ALL PRIVILEGES ON *.*"), []],
  [account("mariadb", "READ_ONLY ADMIN ON *.*", "ALL PRIVILEGES ON `meta`.*"), []],
  [
    account("mariadb", "SELECT, SUPER ON *.*", "CREATE ON `meta`.*"),
    ["READ_ONLY ADMIN on *.*", "DELETE, DROP, INSERT, UPDATE on `meta`.*"],
  ],
  [account("mysql", "CONNECTION_ADMIN,XA_RECOVER_ADMIN ON *.*", "ALL PRIVILEGES ON `meta`.*"), ["TRIGGER on `shop`.*"]],
  [account("mysql", "TRIGGER ON *.*", "ALL PRIVILEGES ON `meta`.*"), ["CONNECTION_ADMIN or SUPER on *.*"]],
])("what a way back lacks, case %#", (given, lacking) => {
  expect(lackingForWayBack(given, "meta", ["shop"])).toEqual(lacking);
});

test("schema changes and hidden objects are judged for every schema", () => {
  const given = account("mysql", "SELECT ON *.*", "ALL PRIVILEGES ON `shop`.*", "ALTER, EVENT ON `crm`.*");
  expect(lackingForSchemaChanges(given, ["shop", "crm"])).toEqual(["CREATE, DROP, INDEX, REFERENCES on `crm`.*"]);
  expect(hiddenKinds(given, ["shop"])).toEqual([]);
  expect(hiddenKinds(given, ["shop", "crm"])).toEqual(["triggers"]);
  expect(hiddenKinds(account("mariadb", "SELECT ON `shop`.*"), ["shop"])).toEqual(["triggers", "routines", "events"]);
});
