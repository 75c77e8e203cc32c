/** As `lower_case_table_names` does it, letter by letter. JavaScript would keep the dot of İ, and end a word with ς. */
export const lowerName = (name: string): string => name.replaceAll("İ", "i").replaceAll("Σ", "σ").toLowerCase();
