/** One file per command in `audit/`: its arguments on the first line, then its log. */
import { join } from "node:path";
import { unescape as decodeLeniently } from "node:querystring";
import type { World } from "@skein/base";
import { hostErrors } from "../errors/host-errors.ts";
import { auditIdOf, timeMsOfAuditId } from "./audit-id.ts";

/** Disposing makes the entry durable, and throws if any part could not be written. */
export interface AuditLog extends AsyncDisposable {
  readonly id: string;
  log(level: "DEBUG" | "INFO" | "WARN" | "ERROR", message: string, fields?: Readonly<Record<string, unknown>>): void;
}

export interface AuditEntry {
  readonly id: string;
  readonly file: string;
  readonly timeMs: number;
  readonly sizeBytes: number;
  readonly argv: readonly string[];
}

const commandBytesMax = 256 * 1024;

/** Written as the command runs, so even a killed command leaves an entry. `label` is TIUP_AUDIT_ID. */
export async function openAudit(world: World, storage: string, argv: readonly string[], label?: string): Promise<AuditLog> {
  const timeNs =
    BigInt(Math.trunc(world.clock.nowMs())) * 1_000_000n + BigInt(Buffer.from(world.random.bytes(4)).readUInt32BE() % 1_000_000);
  const id = auditIdOf(timeNs) + (label ? `_${encodeURIComponent(label)}` : "");
  const path = join(storage, "audit", id);
  const fail = (error: unknown) => Promise.reject(hostErrors.cannotAudit([path], error));
  const head = `${argv.map((word) => encodeURIComponent(word).replaceAll("%20", "+")).join(" ")}\n`;
  await world.disk.makeFolder(join(storage, "audit")).catch(fail);
  await world.disk.writeFileAtomic(path, head).catch(fail);
  const file = await world.disk.open(path).catch(fail);
  let offset = head.length;
  let written = Promise.resolve();
  return {
    id,
    log: (level, message, fields) => {
      const time = new Date(world.clock.nowMs()).toISOString();
      const line = Buffer.from(
        `${[time, level, message.replaceAll("\n", "\n\t"), ...(fields ? [JSON.stringify(fields)] : [])].join("\t")}\n`,
      );
      const at = offset;
      offset += line.length;
      written = written.then(() => file.write(at, line));
      written.catch(() => {}); // reported on disposal, so that a full disk does not interrupt a change halfway
    },
    [Symbol.asyncDispose]: async () => {
      await using closing = file;
      await written.then(() => closing.sync()).catch(fail);
    },
  };
}

export async function readAudit(world: World, storage: string, id: string): Promise<AuditEntry> {
  const entry = await findEntry(world, storage, id);
  if (entry === null) throw hostErrors.noAuditEntry([id]);
  return entry;
}

/** Oldest first. */
export async function listAudit(world: World, storage: string): Promise<AuditEntry[]> {
  const folder = join(storage, "audit");
  if ((await world.disk.stat(folder)) === null) return [];
  const entries: (AuditEntry | null)[] = [];
  for (const id of await world.disk.list(folder)) entries.push(await findEntry(world, storage, id));
  return entries.filter((entry) => entry !== null).toSorted((a, b) => a.timeMs - b.timeMs);
}

async function findEntry(world: World, storage: string, id: string): Promise<AuditEntry | null> {
  const timeMs = timeMsOfAuditId(id);
  if (timeMs === null) return null;
  const file = join(storage, "audit", id);
  const facts = await world.disk.stat(file);
  if (facts?.kind !== "file") return null;
  await using opened = await world.disk.open(file, { readOnly: true });
  const [line = ""] = Buffer.from(await opened.read(0, Math.min(facts.sizeBytes, commandBytesMax)))
    .toString()
    .split("\n", 1);
  return { id, file, timeMs, sizeBytes: facts.sizeBytes, argv: line.split(" ").map((word) => decodeLeniently(word.replaceAll("+", " "))) };
}
