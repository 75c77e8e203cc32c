/** The live table as lines of text. */

export interface StoreView {
  readonly name: string;
  /** Id in the cluster; null until the placement driver knows it. */
  readonly id: number | null;
  readonly process: "runs" | "dead" | "paused";
  readonly isCutOff: boolean;
  /** As the placement driver calls it: Up, Disconnected, Down, Offline, Tombstone; empty while it is not known. */
  readonly state: string;
  readonly labels: string;
  readonly regions: number | null;
  readonly leaders: number | null;
  /** Client requests per second; null while the store is unreachable. */
  readonly requestsPerSecond: number | null;
  /** `10MiB` */
  readonly used: string;
  readonly address: string;
}

export interface PdView {
  readonly name: string;
  readonly process: StoreView["process"];
  readonly isCutOff: boolean;
  readonly isLeader: boolean;
  readonly url: string;
}

export interface PlaygroundView {
  readonly pds: readonly PdView[];
  readonly stores: readonly StoreView[];
  readonly sqlServers?: readonly Pick<StoreView, "name" | "process" | "isCutOff" | "address">[];
  /** Regions of the cluster; null while no placement driver answers. */
  readonly regions: number | null;
  /** One line about DR Auto-Sync, in a playground with two centres. */
  readonly replication?: string;
}

const titles = ["store", "id", "state", "process", "regions", "leaders", "req/s", "used", "labels", "address"] as const;
type Title = (typeof titles)[number];
const numbers: ReadonlySet<Title> = new Set<Title>(["id", "regions", "leaders", "req/s", "used"]);
/** Columns dropped in a narrow terminal, in this order: a truncated address is useless. */
const leastNeeded: readonly Title[] = ["address", "used"];

/** No line is longer than `columns`. */
export function renderTable(view: PlaygroundView, columns: number = Number.POSITIVE_INFINITY): string[] {
  let shown: readonly Title[] = titles;
  let table = tableOf(view, shown);
  for (const title of leastNeeded) {
    if (longest(table) <= columns) break;
    shown = shown.filter((each) => each !== title);
    table = tableOf(view, shown);
  }
  const sum = view.stores.reduce((total, { requestsPerSecond }) => total + (requestsPerSecond ?? 0), 0);
  const pds = view.pds.map((pd) => {
    const what = processText(pd);
    // The other members name a dead leader until its lease ends.
    return `${pd.name} ${pd.url}${pd.isLeader && pd.process !== "dead" ? " (leader)" : ""}${what === "running" ? "" : ` (${what})`}`;
  });
  const facts = `${count(view.regions)} ${view.regions === 1 ? "region" : "regions"} · ${Math.round(sum)} requests/s`;
  const sqlServers = (view.sqlServers ?? []).map((server) => `${server.name} ${server.address} (${processText(server)})`);
  const oneLine = [facts, ...pds].join(" · ");
  return fitted(
    [
      ...(oneLine.length <= columns ? [oneLine] : [facts, ...pds]),
      ...(view.replication === undefined ? [] : [view.replication]),
      ...sqlServers,
      ...table,
    ],
    columns,
  );
}

function tableOf(view: PlaygroundView, shown: readonly Title[]): string[] {
  const rows: string[][] = [
    [...titles],
    ...view.stores.map((store) => [
      store.name,
      store.id === null ? "–" : String(store.id),
      store.state === "" ? "–" : store.state,
      processText(store),
      count(store.regions),
      count(store.leaders),
      store.requestsPerSecond === null ? "–" : String(Math.round(store.requestsPerSecond)),
      store.used === "" ? "–" : store.used,
      store.labels === "" ? "–" : store.labels,
      store.address,
    ]),
  ];
  const cells = shown.map((title) => {
    const column = rows.map((row) => row[titles.indexOf(title)] ?? "");
    const width = longest(column);
    return column.map((cell) => (numbers.has(title) ? cell.padStart(width) : cell.padEnd(width)));
  });
  return rows.map((_, row) =>
    cells
      .map((column) => column[row])
      .join("  ")
      .trimEnd(),
  );
}

const fitted = (lines: readonly string[], columns: number): string[] =>
  lines.map((line) => (line.length > columns ? `${line.slice(0, Math.max(0, columns - 1))}…` : line));
const longest = (lines: readonly string[]) => Math.max(...lines.map(({ length }) => length));

const count = (value: number | null) => (value === null ? "–" : String(value));
const processNames = { runs: "running", dead: "dead", paused: "paused" } as const;
const processText = ({ process, isCutOff }: { readonly process: StoreView["process"]; readonly isCutOff: boolean }) =>
  isCutOff && process !== "dead" ? (process === "paused" ? "paused, cut off" : "cut off") : processNames[process];
