import { formatSize } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";
import { type AuditEntry, listAudit, readAudit } from "../records/audit.ts";
import { formatTable } from "../run/table.ts";
import type { Command, Context } from "./command.ts";
import { dryRunFlag } from "./flags.ts";

const dayMs = 24 * 60 * 60 * 1000;

export const auditCommand: Command = {
  usage: "audit [audit-id]",
  about: "List past commands, or show the log of one",
  argCount: [0, 1],
  run: (context) => (context.args[0] === undefined ? list(context) : show(context, context.args[0])),
  subcommands: [
    {
      usage: "cleanup",
      about: "Delete old audit logs",
      flags: [{ name: "retain-days", kind: "int", fallback: "60", about: "Keep the logs of this many days" }, dryRunFlag],
      run: cleanUp,
    },
  ],
};

async function list(context: Context): Promise<void> {
  const { output } = context;
  const rows = (await earlierEntries(context)).map(summaryOf);
  if (output.isJson) output.json({ audit_logs: rows });
  else
    output.print(
      formatTable(
        ["ID", "Time", "Command"],
        rows.map(({ id, time, command }) => [id, time, command.replaceAll(/\p{Cc}/gu, " ")]),
      ),
    );
}

async function show({ world, storage, output }: Context, id: string): Promise<void> {
  const entry = await readAudit(world, storage, id);
  const log = Buffer.from(await world.disk.readFile(entry.file))
    .toString()
    .replace(/^.*\n?/, "");
  const summary = summaryOf(entry);
  if (output.isJson) return output.json({ ...summary, log });
  const title = `- OPERATION TIME: ${summary.time.slice(0, 19)} -`;
  const rule = "-".repeat(title.length);
  output.print(`${output.paint("magenta", [rule, title, rule].join("\n"))}\n${summary.command}\n${log}`);
}

async function cleanUp(context: Context): Promise<void> {
  const { world, flags, output, prompts, isDryRun } = context;
  if (flags.number("retain-days") < 0) throw operationErrors.usage(["--retain-days must not be negative"]);
  const beforeMs = Math.max(0, world.clock.nowMs() - flags.number("retain-days") * dayMs);
  const old = (await earlierEntries(context)).filter(({ timeMs }) => timeMs < beforeMs);
  const files = old.map(({ file }) => file);
  const size = old.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const what = `${old.length} audit logs (${formatSize(size)}) from before ${localTime(beforeMs)}`;
  if (old.length > 0 && !output.isJson) await prompts.confirm(`This deletes ${what}.`);
  if (!isDryRun) for (const file of files) await world.disk.remove(file);
  if (output.isJson) output.json({ deleted_logs: { files, size, count: old.length, delete_before_time: localTime(beforeMs) } });
  else output.info(`${isDryRun ? "Would delete" : "Deleted"} ${what}`);
}

async function earlierEntries({ world, storage, auditId }: Context): Promise<AuditEntry[]> {
  return (await listAudit(world, storage)).filter(({ id }) => id !== auditId);
}

function summaryOf({ id, timeMs, argv }: AuditEntry) {
  return { id, time: localTime(timeMs), command: argv.join(" ") };
}

/** RFC 3339 in this machine's time zone. */
function localTime(timeMs: number): string {
  const offsetMs = -new Date(timeMs).getTimezoneOffset() * 60_000;
  const zone = (offsetMs < 0 ? "-" : "+") + new Date(Math.abs(offsetMs)).toISOString().slice(11, 16);
  return new Date(timeMs + offsetMs).toISOString().slice(0, 19) + (offsetMs === 0 ? "Z" : zone);
}
