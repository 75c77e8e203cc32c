/** Everything but the capitals that Unicode gained after the servers' table was made. MariaDB and MySQL keep those alike. */
const foldable =
  /[^\u0220\u023a-\u037f\u03cf-\u03d8\u03f4-\u03ff\u048a\u04c0\u04c5\u04c9\u04cd\u04f6\u04fa-\u052e\u10a0-\u1cbf\u1e9e\u1efa-\u1efe\u2132\u2183\u2c00-\ua7ff]+/gu;

/** As `lower_case_table_names` does it, letter by letter. JavaScript would keep the dot of İ, and end a word with ς. */
export const lowerName = (name: string): string =>
  name.replace(foldable, (letters) => letters.replaceAll("İ", "i").replaceAll("Σ", "σ").toLowerCase());

/** Equal for names that differ only in letter case, whoever has folded them. */
export const anyCase = (name: string): string => lowerName(name).toLowerCase().replaceAll("ς", "σ");
