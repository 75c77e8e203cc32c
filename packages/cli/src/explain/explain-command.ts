/**
 * `skein explain` reads the error pages of the manual. They are generated from the definitions and are part of every installation,
 * while a bundle has neither all the tables of errors nor the names of their parameters.
 */
import { dirname, join } from "node:path";
import { readTextFile } from "@skein/base";
import { checkoutFolder } from "@skein/servers";
import { type Command, UsageError } from "../command.ts";
import { type ErrorEntry, parseErrorPage } from "./core/error-page.ts";
import { findCodes } from "./core/find-codes.ts";

const pages = ["docs/errors.md", "docs/sql/errors.md", "docs/shared-disk/errors.md"];

export const explainCommand: Command = {
  name: "explain",
  parse({ args, io }) {
    const [first = ""] = args;
    if (/^--\S+$/.test(first)) throw new UsageError(`unknown option: ${first}`);
    const text = args.join(" ");
    const codes = findCodes(text);
    if (codes.length === 0) throw new UsageError(text === "" ? "give an error code or a message" : `no error code in: ${text}`);
    return async () => {
      const entries = pages.flatMap(readEntries);
      let exitCode = 0;
      for (const { code, mayLackSign } of codes) {
        const matching = entries.filter((entry) => entry.code === code || (mayLackSign && entry.code === -code));
        for (const same of Map.groupBy(matching, (entry) => entry.code).values()) io.out(explanationOf(same));
        if (matching.length > 0) continue;
        io.err(`skein: unknown error code ${code}; it may come from another program, or from another version of Skein`);
        exitCode = 1;
      }
      return exitCode;
    };
  },
};

function readEntries(page: string): ErrorEntry[] {
  const path = join(checkoutFolder, page);
  return parseErrorPage(readTextFile(path)).map((entry) => ({ ...entry, guide: join(dirname(path), entry.guide) }));
}

/** Several messages may share one code. */
function explanationOf(entries: readonly ErrorEntry[]): string {
  const paragraphs = entries.map(({ code, system, message, nextStep, guide }, index) => [
    ...(index === 0 ? [`${code}: ${system}${entries.length > 1 ? ` (${entries.length} possible causes)` : ""}`] : []),
    `  Cause:     ${message}`,
    `  Next step: ${nextStep || `See ${guide}`}`,
    "",
  ]);
  return paragraphs.flat().join("\n");
}
