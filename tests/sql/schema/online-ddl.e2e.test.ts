/** Schema changes on real processes, under writes, with a server that freezes and one that is killed. */
import { nodeWorld, seededRandom } from "@skein/base";
import type { SqlSession } from "@skein/servers";
import { expect, test, vi } from "vitest";
import { openSqlCluster } from "../../support/sql-cluster.ts";

const world = nodeWorld();
const patience = { timeout: 120_000, interval: 20 };
const rowCount = 600;

/** Returns a function that stops the writer and gives its number of acknowledged increments. */
function keepWriting(session: SqlSession): () => Promise<number> {
  const random = seededRandom(1, "writer");
  const stopping = new AbortController();
  const counting = (async () => {
    let count = 0;
    for (; !stopping.signal.aborted; count++) await session.query(`UPDATE t SET n = n + 1 WHERE id = ${random.below(rowCount)}`);
    return count;
  })();
  return () => {
    stopping.abort();
    return counting;
  };
}

test("no write is lost and no index is wrong", async () => {
  await using database = await openSqlCluster(world, "online-ddl", { flags: ["--lease=10m"] });
  const victim = await database.cluster.addSqlServer(["--lease=2s"]);
  await using operator = await database.connect();
  await using writer = await database.connect();
  await using blocker = await database.connect();
  const doomed = await database.connect(1);
  const rows = Array.from({ length: rowCount }, (_, id) => `(${id}, 0)`).join();
  await operator.query(`CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES ${rows}`);
  const stopWriting = keepWriting(writer);

  // On a busy machine the short lease may lapse early. This commit would take one phase, and lacks the index entry.
  await vi.waitFor(() => doomed.query("ROLLBACK; BEGIN OPTIMISTIC; INSERT INTO t VALUES (-1, 1000)"), patience);
  await victim.kill("SIGSTOP");
  await operator.query("CREATE INDEX n ON t (n); ADMIN CHECK TABLE t");
  await victim.kill("SIGCONT");
  await expect(doomed.query("COMMIT")).rejects.toMatchObject({ errno: 8028 });

  // The open transaction keeps the job from finishing before its owner is killed.
  await blocker.query("BEGIN; SELECT COUNT(*) FROM t");
  const orphaned = Promise.allSettled([doomed.query("ALTER TABLE t MODIFY n DECIMAL(9, 0), ADD note CHAR(3) DEFAULT 'new'")]);
  const unfinishedJobs = () => operator.query("ADMIN SHOW DDL JOBS 0");
  await vi.waitFor(
    async () => expect(await unfinishedJobs()).toMatchObject([{ DETAIL: expect.stringContaining("an open transaction") }]),
    patience,
  );
  await victim.kill("SIGKILL");
  await orphaned;
  await blocker.query("COMMIT");
  await operator.query("ALTER TABLE t ADD UNIQUE (note, n, id), DROP KEY n; ADMIN CHECK TABLE t");

  const count = String(await stopWriting());
  expect(await operator.query("SELECT SUM(n) AS count FROM t WHERE note = 'new'")).toEqual([{ count }]);
  expect(await unfinishedJobs()).toEqual([]);
});
