/** The `dmctl --config` file, an alternative to flags. Unknown keys are ignored, with a hint if a similar key exists. */
import {
  ConfigError,
  joinPath,
  lineOfPath,
  nearestWord,
  openToml,
  readDocument,
  Type,
  takeAddress,
  takeDuration,
  ValueRefusal,
} from "@skein/base";
import { dmErrors } from "../errors.ts";

const text = () => Type.String({ default: "" });
const shape = Type.Object({ "master-addr": text(), "rpc-timeout": text(), "ssl-ca": text(), "ssl-cert": text(), "ssl-key": text() });

export interface ControlFile {
  readonly values: Readonly<Record<string, string>>;
  readonly hints: readonly string[];
}

/** Throws 20004 with the location of the problem. */
export function readControlFile(toml: string, file: string): ControlFile {
  try {
    const document = openToml(toml, file);
    const placeOf = (key: string) => `${file}:${lineOfPath(document, key) ?? 1}`;
    const values = readDocument(shape, document);
    const take = (key: "master-addr" | "rpc-timeout", read: (value: string) => string) => {
      try {
        return values[key] === "" ? "" : read(values[key]);
      } catch (error) {
        throw error instanceof ValueRefusal ? dmErrors.configToml([`${placeOf(key)}: ${key}: ${error.message}`]) : error;
      }
    };
    const known = Object.keys(shape.properties);
    const hints = Object.keys(document.value as object).flatMap((key) => {
      const meant = known.includes(key) ? null : nearestWord(key, known);
      return meant === null ? [] : [`${placeOf(joinPath("", key))}: ${key}: unknown key; do you mean \`${meant}\`?`];
    });
    const addresses = (list: string) => list.split(",").map((value) => takeAddress({ value }));
    return {
      values: {
        ...values,
        "master-addr": take("master-addr", (value) =>
          addresses(value)
            .filter((each) => each !== "")
            .join(","),
        ),
        "rpc-timeout": take("rpc-timeout", (value) => `${takeDuration({ value }, { min: 1 })}ms`),
      },
      hints,
    };
  } catch (error) {
    if (error instanceof ConfigError) throw dmErrors.configToml([error.message]);
    throw error;
  }
}
