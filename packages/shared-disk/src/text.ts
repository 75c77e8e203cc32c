/** Messages in both languages. They travel between processes as they are; only the program that prints one chooses. */

export type Language = "en" | "zh";
export type Text = Readonly<Record<Language, string>>;

/** With one argument: a name, a number or a system message, which is the same in both languages. */
export function text(en: string, zh: string = en): Text {
  return { en, zh };
}

export type Environment = Readonly<Record<string, string | undefined>>;

export function languageOf(env: Environment): Language {
  return /^zh/i.test(env["LC_ALL"] || env["LC_MESSAGES"] || env["LANG"] || "") ? "zh" : "en";
}
