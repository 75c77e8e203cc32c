/** Lets tests run what the manual shows. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { checkoutFolder } from "@skein/servers";

/** The page's code blocks in this language, in order. */
export function codeBlocks(page: string, language: string): string[] {
  const text = readFileSync(join(checkoutFolder, page), "utf8");
  return [...text.matchAll(new RegExp(`^\`\`\`${language}\n(.*?)\n\`\`\`$`, "gms"))].map(([, block = ""]) => block);
}
