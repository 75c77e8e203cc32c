/** `skein compare`, on the engine of validation and cutover. */
import { readPemFile, Secret } from "@skein/base";
import type { DbConfig } from "@skein/migration";
import { type Command, UsageError } from "../command.ts";
import { parseFlags } from "../flags.ts";

const value = { type: "string" } as const;
const flags = { source: value, target: value, "source-ca": value, "target-ca": value, database: { ...value, multiple: true } } as const;

type Environment = Readonly<Record<string, string | undefined>>;

export const compareCommand = (env: Environment): Command => ({
  name: "compare",
  parse({ args, io, world, signal }) {
    const { values, positionals } = parseFlags(args, flags);
    if (positionals.length > 0) throw new UsageError(`unknown option: ${positionals[0]}`);
    const source = serverOf(env, "source", values.source, values["source-ca"]);
    const target = serverOf(env, "target", values.target, values["target-ca"]);
    const schemas = values.database;
    if (schemas === undefined) throw new UsageError("--database is required");
    if (source.host === target.host && source.port === target.port) throw new UsageError("--source and --target are the same server");
    return async () => {
      const { compareServers } = await import("@skein/migration"); // too large to load for every command
      const totals = { tables: 0, rows: 0, different: 0 };
      for await (const { table, rows, differences } of compareServers(world, { source, target, schemas }, signal)) {
        io.out(`${table}: ${differences.length === 0 ? `equal, ${rows} rows` : "different"}`);
        for (const line of differences) io.out(`  ${line}`);
        totals.tables++;
        totals.rows += rows;
        if (differences.length > 0) totals.different++;
      }
      const { tables, rows, different } = totals;
      io.out(different === 0 ? `Equal: ${rows} rows in ${tables} tables.` : `Different: ${different} of ${tables} tables.`);
      return different === 0 ? 0 : 1;
    };
  },
});

function serverOf(env: Environment, side: "source" | "target", address = "", caFile?: string): DbConfig {
  const variable = `SKEIN_${side.toUpperCase()}_PASSWORD`;
  const [, user, host, port = "3306"] = /^([^:]+)@(\[.+\]|[^:@]+)(?::(\d+))?$/.exec(address) ?? [];
  if (user === undefined || host === undefined || Number(port) > 65_535)
    throw new UsageError(`--${side} must be USER@HOST[:PORT], with the password in ${variable}`);
  const password = new Secret(env[variable] ?? "");
  const tls = caFile === undefined ? null : { ca: readPemFile(caFile) };
  return { host: host.replace(/^\[|\]$/g, ""), port: Number(port), user, password, session: {}, tls };
}
