/** Reads the tables of a generated error page. `tests/house/error-pages.test.ts` writes them from the definitions. */

export interface ErrorEntry {
  readonly code: number;
  /** The heading above its table. */
  readonly system: string;
  readonly message: string;
  /** Empty if the definition has none. */
  readonly nextStep: string;
  /** The system's troubleshooting page, relative to the error page. */
  readonly guide: string;
}

export function parseErrorPage(page: string): ErrorEntry[] {
  return page.split(/^#+ /m).flatMap((section) => {
    const [system = "", ...lines] = section.split("\n");
    const [, guide = ""] = /^See also \[[^\]]+\]\(([^)]+)\)/m.exec(section) ?? [];
    const [titles = [], , ...rows] = lines.filter((line) => line.startsWith("|")).map(cellsOf);
    return rows.map((cells) => {
      const cell = (title: string) => cells[titles.indexOf(title)] ?? "";
      return { code: Number(cell("Code")), system, message: cell("Message"), nextStep: cell("What to do"), guide };
    });
  });
}

function cellsOf(row: string): string[] {
  return row.split(/(?<!\\)\|/).map((cell) => cell.replaceAll(/\\([|[\]<*])/g, "$1").trim());
}
