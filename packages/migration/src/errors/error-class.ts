import { define, type ErrorLevel, type ErrorScope } from "@skein/base";

export type Text = string | number;

/** Returns a function that defines errors of one class. */
export const errorClass =
  (className: string, defaultLevel: ErrorLevel, defaultScope: ErrorScope = "internal") =>
  <const Args extends readonly unknown[]>(
    code: number,
    message: (...args: Args) => string,
    workaround = "",
    options: { readonly level?: ErrorLevel; readonly scope?: ErrorScope; readonly class?: string } = {},
  ) =>
    define<Args>({
      code,
      class: options.class ?? className,
      scope: options.scope ?? defaultScope,
      level: options.level ?? defaultLevel,
      message,
      ...(workaround === "" ? {} : { workaround }),
    });

/** Lists as TiDB DM prints them: `[a b c]`. */
export const list = (items: readonly Text[]): string => `[${items.join(" ")}]`;
export const functional = errorClass("functional", "high");
export const syncUnit = errorClass("sync-unit", "high");
export const taskFile = (field: string) => `Please check the \`${field}\` setting in the task file.`;
export const sourceFile = (field: string) => `Please check the \`${field}\` setting in the source file.`;
export const masterFile = (field: string) => `Please check the \`${field}\` setting in the master's configuration file.`;
