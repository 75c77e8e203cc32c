/** The types of `skein/kvclient` as one file, for those who install Skein: `tsc -b packages/kvclient`, then `rolldown --config`. */
import { join, resolve } from "node:path";
import { defineConfig } from "rolldown";
import { dts } from "rolldown-plugin-dts";

const types = resolve(import.meta.dirname, "../../.cache/types");

export default defineConfig({
  input: { kvclient: join(types, "kvclient/npm.d.ts") },
  // a user's settings may name no library that has AsyncDisposable
  output: { entryFileNames: "[name].d.mts", postBanner: '/// <reference lib="esnext.disposable" />' },
  plugins: [
    {
      name: "declarations-of-this-checkout",
      resolveId: {
        order: "pre",
        handler: (id, importer = "") => {
          const [, name = "", entry = ""] = /^@skein\/([\w-]+)(\/\w+)?$/.exec(id) ?? [];
          const file = name === "" ? resolve(importer, "..", id.replace(/(\.d)?\.ts$/, ".d.ts")) : join(types, name, entry, "index.d.ts");
          // `declare global` blocks apply only to this checkout
          return /^[./@]/.test(id) && (name !== "" || !id.startsWith("@"))
            ? { id: file, moduleSideEffects: false }
            : { id, external: true };
        },
      },
    },
    dts({ dtsOnly: true, tsconfig: false, generator: "oxc" }),
  ],
});
