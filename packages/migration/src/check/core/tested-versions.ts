import type { CodedError } from "@skein/base";
import type { Connection, ServerFlavor } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";

type Server = Pick<Connection, "flavor" | "serverVersion" | "isTiDB">;

/** The first supported version, and the first after them that is not, as major * 100 + minor. The tests' own servers are among them. */
const supported = {
  mysql: { name: "MySQL", from: 800, before: 1000, shown: "8.0 to 9.x" },
  mariadb: { name: "MariaDB", from: 1011, before: 1200, shown: "10.11 to 11.x" },
} as const satisfies Record<ServerFlavor, unknown>;

/** Throws 26100. Older servers mean other collations and defaults by the same definition, which loses rows, so no setting allows them. */
export function refuseOldSource(source: Server): void {
  if (!source.isTiDB && seriesOf(source) < supported[source.flavor].from) throw unsupported(source);
}

/** A blocking finding, which a user who has tried that version may accept. */
export function newerSourceError(source: Server): CodedError | null {
  return source.isTiDB || seriesOf(source) < supported[source.flavor].before ? null : unsupported(source);
}

function seriesOf({ serverVersion }: Server): number {
  const [major = 0, minor = 0] = serverVersion
    .replace(/^5\.5\.5-/, "")
    .split(".")
    .map((part) => Number.parseInt(part, 10));
  return major * 100 + minor;
}

function unsupported({ flavor, serverVersion }: Server): CodedError {
  const { name, shown } = supported[flavor];
  return dmErrors.sourceVersion([`${name} ${serverVersion}`, `${name} ${shown}`]);
}
