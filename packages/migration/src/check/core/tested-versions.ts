import type { ServerFlavor } from "@skein/mysql";

/** First version that is tested, and the first after them that is not, as [major, minor]. The tests' own servers are among them. */
const tested = {
  mysql: { name: "MySQL", from: [8, 0], before: [10, 0], shown: "8.0 to 9.x" },
  mariadb: { name: "MariaDB", from: [10, 11], before: [12, 0], shown: "10.11 to 11.x" },
} as const satisfies Record<ServerFlavor, unknown>;

/** The warning for an untested source version, or null. */
export function untestedVersion(flavor: ServerFlavor, version: string): string | null {
  const { name, from, before, shown } = tested[flavor];
  const [major = 0, minor = 0] = version.split(".").map((part) => Number.parseInt(part, 10));
  const isBefore = ([otherMajor, otherMinor]: readonly [number, number]) =>
    major < otherMajor || (major === otherMajor && minor < otherMinor);
  return !isBefore(from) && isBefore(before) ? null : `${name} ${version} has not been tested as a source; ${name} ${shown} has`;
}
