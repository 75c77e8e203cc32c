import { CommandLineError, type CommandShape, type Flag } from "@skein/base";
import { formatTable } from "../../run/table.ts";
import { print, type Session } from "../session.ts";

/** One of tiup's own commands, as opposed to a component. */
export interface Command extends CommandShape {
  /** Least and most arguments; none by default. */
  readonly argCount?: readonly [number, number];
  readonly subcommands?: readonly Command[];
  readonly run?: (context: Context) => Promise<void>;
}

export interface Context extends Session {
  readonly home: string;
  readonly args: readonly string[];
  readonly text: (flag: string) => string;
  readonly list: (flag: string) => readonly string[];
  readonly isSet: (flag: string) => boolean;
}

export const formatFlag: Flag = { name: "format", kind: "string", fallback: "default", about: "Output format: default or json" };

/** Prints `value` with `--format json`, and the lines otherwise. */
export function report(context: Context, value: unknown, ...lines: readonly string[]): void {
  const format = context.text("format");
  if (format !== "json" && format !== "default") throw new CommandLineError(`--format must be default or json, not ${format}`);
  print(context, format === "json" ? JSON.stringify(value, null, 2) : lines.join("\n"));
}

/** `columns` maps each title to its cell. */
export const tableOf = <Row>(rows: readonly Row[], columns: Readonly<Record<string, (row: Row) => string | number>>): string =>
  formatTable(
    Object.keys(columns),
    rows.map((row) => Object.values(columns).map((cell) => String(cell(row)))),
  );
