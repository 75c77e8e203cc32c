/** What is stored about jobs outside the catalog: the progress of running ones, and the outcome of finished ones. */
import type { ByteString } from "@skein/mysql";
import { backupSpace } from "../catalog/catalog-store.ts";
import { encodeRecord, readFolder, readRecord, recordKey } from "../catalog/records.ts";
import type { Reader, Transaction } from "../engine/storage.ts";
import type { Job } from "./job.ts";

export interface Progress {
  /** The first record that is not done yet. */
  readonly next: ByteString;
  readonly rowCount: number;
}

export interface JobSummary extends Pick<Job, "id" | "subject" | "sql" | "startedAtMs" | "error"> {
  readonly rowCount: number;
  readonly endedAtMs?: number;
}

const historyFolder = "ddl/history";
/** Jobs and tables draw from the same ids. */
export const historyIdsMax = 20_000;

/** Next to the job's backup: a copy that is restored without its progress would copy rows twice. */
export const progressKey = (jobId: number): ByteString => `${backupSpace(jobId)}progress`;

export async function summarize(reader: Reader, { id, subject, sql, startedAtMs, error }: Job): Promise<JobSummary> {
  const progress = await readRecord<Progress>(reader, progressKey(id));
  return { id, subject, sql, startedAtMs, error, rowCount: progress?.rowCount ?? 0 };
}

export async function moveToHistory(transaction: Transaction, job: Job, endedAtMs: number): Promise<void> {
  const reader = transaction.snapshot();
  if (job.id > historyIdsMax) {
    const outdated = { start: recordKey(historyFolder, 0), end: recordKey(historyFolder, job.id - historyIdsMax) };
    for await (const pairs of reader.pairs(outdated, { limit: 16 })) for (const { key } of pairs) transaction.delete(key);
  }
  transaction.put(recordKey(historyFolder, job.id), encodeRecord({ ...(await summarize(reader, job)), endedAtMs } satisfies JobSummary));
  transaction.delete(progressKey(job.id));
}

export function readFinishedJob(reader: Reader, id: number): Promise<JobSummary | undefined> {
  return readRecord<JobSummary>(reader, recordKey(historyFolder, id));
}

/** Newest first. */
export async function readHistory(reader: Reader, limit: number): Promise<JobSummary[]> {
  return limit === 0 ? [] : readFolder<JobSummary>(reader, historyFolder, { reverse: true, limit });
}
