/**
 * Transactions that read and write by predicates, and their checker. Each draws a number just before it commits, while it holds all its
 * locks. If those locks cover what it has read, running the transactions one by one in the order of the numbers gives the same reads.
 */
import type { Random } from "@skein/base";

export interface Session {
  query(sql: string): Promise<readonly object[]>;
}

/** The rows whose column lies from `low` to `high`. */
export interface Predicate {
  readonly column: "id" | "shelf" | "weight";
  readonly low: number;
  readonly high: number;
}

type Item = Record<Predicate["column"], number>;

export type Step =
  | { readonly kind: "read"; readonly where: Predicate; readonly limit?: number; readonly ids: readonly number[] }
  | { readonly kind: "put"; readonly item: Item; readonly unless?: Predicate }
  | { readonly kind: "move"; readonly where: Predicate; readonly shelf: number }
  | { readonly kind: "delete"; readonly where: Predicate };

const valueCount = 12;

export const predicateTables = `
  CREATE TABLE items (id INT PRIMARY KEY, shelf INT, weight INT, KEY (shelf));
  CREATE TABLE copies (owner INT, step INT, id INT, PRIMARY KEY (owner, step, id));
  CREATE TABLE turns (turn INT PRIMARY KEY, owner INT);
  CREATE TABLE next_turn (id INT PRIMARY KEY, turn INT);
  INSERT INTO next_turn VALUES (1, 0)`;

export const numbers = async (session: Session, query: string): Promise<number[]> =>
  (await session.query(query)).map((row) => Number(Object.values(row)[0]));

const sqlOf = ({ column, low, high }: Predicate) => `${column} BETWEEN ${low} AND ${high}`;

/** Adds the steps of one more transaction to `history`, whether it commits or not. */
export async function runPredicates(session: Session, random: Random, history: Step[][]): Promise<void> {
  const steps: Step[] = [];
  const owner = history.push(steps) - 1;
  const isSerializable = random.chance(0.2);
  const value = () => random.between(0, valueCount - 1);
  const predicate = (): Predicate => {
    const low = value();
    return { column: random.pick(["id", "shelf", "shelf", "weight"] as const), low, high: low + random.between(0, 2) };
  };
  const read = async (where: Predicate): Promise<Step> => {
    const clause = isSerializable ? "" : random.pick(["FOR UPDATE", "FOR SHARE"]);
    const limit = random.pick([1, valueCount]);
    const ids = await numbers(session, `SELECT id FROM items WHERE ${sqlOf(where)} ORDER BY ${where.column}, id LIMIT ${limit} ${clause}`);
    return { kind: "read", where, limit, ids };
  };
  const copy = async (where: Predicate): Promise<Step> => {
    await session.query(`INSERT INTO copies SELECT ${owner}, ${steps.length}, id FROM items WHERE ${sqlOf(where)}`);
    return { kind: "read", where, ids: await numbers(session, `SELECT id FROM copies WHERE owner = ${owner} AND step = ${steps.length}`) };
  };
  const put = async (where: Predicate): Promise<Step> => {
    const item = { id: value(), shelf: value(), weight: value() };
    const isChecked = random.chance(0.3);
    const condition = isChecked ? `WHERE NOT EXISTS (SELECT 1 FROM items WHERE ${sqlOf(where)})` : "";
    await session.query(`REPLACE INTO items SELECT ${item.id}, ${item.shelf}, ${item.weight} FROM DUAL ${condition}`);
    return { kind: "put", item, ...(isChecked && { unless: where }) };
  };
  const move = async (where: Predicate): Promise<Step> => {
    const shelf = value();
    await session.query(`UPDATE items SET shelf = ${shelf} WHERE ${sqlOf(where)}`);
    return { kind: "move", where, shelf };
  };
  const remove = async (where: Predicate): Promise<Step> => {
    await session.query(`DELETE FROM items WHERE ${sqlOf(where)}`);
    return { kind: "delete", where };
  };
  await session.query(isSerializable ? "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; BEGIN" : "BEGIN");
  for (let left = random.between(1, 3); left > 0; left--)
    steps.push(await random.pick([read, read, copy, put, put, put, move, remove])(predicate()));
  await session.query("UPDATE next_turn SET turn = turn + 1 WHERE id = 1");
  await session.query(`INSERT INTO turns SELECT turn, ${owner} FROM next_turn WHERE id = 1`);
  await session.query("COMMIT");
}

/** The steps of the transactions that have committed, in their order, and a last read of each row. */
export async function committedSteps(session: Session, history: readonly Step[][]): Promise<Step[]> {
  const steps = (await numbers(session, "SELECT owner FROM turns ORDER BY turn")).flatMap((owner) => history[owner] ?? []);
  for (let shelf = 0; shelf < valueCount; shelf++) {
    const where = { column: "shelf", low: shelf, high: shelf } as const;
    steps.push({ kind: "read", where, ids: await numbers(session, `SELECT id FROM items WHERE ${sqlOf(where)} ORDER BY id`) });
  }
  return steps;
}

/** The reads that differ from those of a serial run. */
export function findPhantoms(steps: readonly Step[]): string[] {
  const items = new Map<number, Item>();
  const matching = ({ column, low, high }: Predicate) => [...items.values()].filter((item) => item[column] >= low && item[column] <= high);
  const found: string[] = [];
  for (const step of steps) {
    if (step.kind === "put") {
      if (step.unless === undefined || matching(step.unless).length === 0) items.set(step.item.id, step.item);
    } else if (step.kind === "move") for (const item of matching(step.where)) items.set(item.id, { ...item, shelf: step.shelf });
    else if (step.kind === "delete") for (const { id } of matching(step.where)) items.delete(id);
    else {
      const column = step.limit === undefined ? "id" : step.where.column;
      const rows = matching(step.where).sort((a, b) => a[column] - b[column] || a.id - b.id);
      const expected = rows.slice(0, step.limit).map(({ id }) => id);
      if (String(expected) !== String(step.ids)) found.push(`phantom: ${JSON.stringify({ ...step, expected })}`);
    }
  }
  return found;
}
