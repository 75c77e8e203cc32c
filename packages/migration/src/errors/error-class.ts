import { define, type ErrorLevel, type ErrorScope } from "@skein/base";

export type Text = string | number;

interface ErrorOptions {
  readonly level?: ErrorLevel;
  readonly scope?: ErrorScope;
  readonly class?: string;
  /** False if the advice ends in `binlog skip`, which resumes by itself, or in a new start. */
  readonly needsResume?: boolean;
  /** False if trying again cannot help, so that the worker does not resume the task by itself. */
  readonly mayHeal?: boolean;
}

/** Advice with a `binlog` command, given the arguments that aim it at the statement. */
type StatementAdvice = (where: string) => string;

/** Returns a function that defines errors of one class. */
export const errorClass =
  (className: string, defaultLevel: ErrorLevel, defaultScope: ErrorScope = "internal") =>
  <const Args extends readonly unknown[]>(
    code: number,
    message: (...args: Args) => string,
    advice: string | StatementAdvice = "",
    options: ErrorOptions = {},
  ) => {
    const workaround = typeof advice === "string" ? advice : advice("<task> -s <source> -b <position>");
    const error = define<Args>({
      code,
      class: options.class ?? className,
      scope: options.scope ?? defaultScope,
      level: options.level ?? defaultLevel,
      message,
      ...(workaround === "" ? {} : { workaround }),
    });
    const { needsResume = true, mayHeal = true } = options;
    const handling: Handling = { needsResume, mayHeal, adviceAt: typeof advice === "string" ? null : advice };
    return Object.assign(error, { handling });
  };

/** What is done about an error that has stopped a task. */
export interface Handling {
  readonly needsResume: boolean;
  readonly mayHeal: boolean;
  readonly adviceAt: StatementAdvice | null;
}

export const usualHandling: Handling = { needsResume: true, mayHeal: true, adviceAt: null };

/** Lists as TiDB DM prints them: `[a b c]`. */
export const list = (items: readonly Text[]): string => `[${items.join(" ")}]`;
export const functional = errorClass("functional", "high");
export const syncUnit = errorClass("sync-unit", "high");
export const taskFile = (field: string) => `Please check the \`${field}\` setting in the task file.`;
export const sourceFile = (field: string) => `Please check the \`${field}\` setting in the source file.`;
export const masterFile = (field: string) => `Please check the \`${field}\` setting in the master's configuration file.`;
