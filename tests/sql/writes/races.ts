/** Sessions that compete for the same unique and foreign keys. The assertions hold for every interleaving. */
import { type Random, seededRandom } from "@skein/base";
import { expect } from "vitest";

export interface RacingSession {
  query(sql: string): Promise<readonly object[]>;
}

/** Duplicate key, deadlock, missing parent and write conflict. */
const lostRace = new Set([1062, 1213, 1452, 9007]);

const tables = [
  "CREATE TABLE parent (id INT PRIMARY KEY, code INT NOT NULL UNIQUE)",
  `CREATE TABLE child (id INT AUTO_INCREMENT PRIMARY KEY, parent INT, code INT,
    FOREIGN KEY (parent) REFERENCES parent (id) ON DELETE CASCADE,
    FOREIGN KEY (code) REFERENCES parent (code) ON DELETE CASCADE ON UPDATE CASCADE)`,
  "CREATE TABLE counter (id INT AUTO_INCREMENT PRIMARY KEY, name INT UNIQUE, n INT, KEY (n))",
];

const orphans = `SELECT * FROM child WHERE parent IS NOT NULL AND parent NOT IN (SELECT id FROM parent)
  OR code IS NOT NULL AND code NOT IN (SELECT code FROM parent)`;

export async function expectConstraintsHold(sessions: readonly RacingSession[], rounds: number): Promise<void> {
  const checker = sessions[0] as RacingSession;
  for (const sql of tables) await checker.query(sql);
  const random = seededRandom(1);
  for (let round = 0; round < rounds; round++) {
    await checker.query("REPLACE INTO parent VALUES (0, 0), (1, 1)");
    await Promise.all(sessions.map((session) => race(session, random)));
    expect(await checker.query(orphans)).toEqual([]);
    const count = `INSERT INTO counter (name, n) VALUES (${round >> 1}, 1) ON DUPLICATE KEY UPDATE n = n + 1`;
    await Promise.all(sessions.map((session) => session.query(count)));
  }
  expect((await checker.query("SELECT SUM(n) FROM counter")).flatMap(Object.values)).toEqual([String(rounds * sessions.length)]);
  await checker.query("ADMIN CHECK TABLE parent, child, counter");
}

async function race(session: RacingSession, random: Random): Promise<void> {
  const key = random.below(2);
  const write = random.pick([
    `INSERT INTO child (parent) VALUES (${key})`,
    `INSERT INTO child (code) VALUES (${key})`,
    `INSERT INTO child (parent, code) VALUES (${key}, ${1 - key})`,
    `DELETE FROM parent WHERE id = ${key}`,
    `UPDATE parent SET code = 2 WHERE code = ${key}`,
    `REPLACE INTO parent VALUES (2, ${key})`,
  ]);
  try {
    for (const sql of random.pick([[write], ["BEGIN", write, "COMMIT"], ["BEGIN OPTIMISTIC", write, "COMMIT"]])) await session.query(sql);
  } catch (error) {
    if (!lostRace.has((error as { errno: number }).errno)) throw error;
    await session.query("ROLLBACK");
  }
}
