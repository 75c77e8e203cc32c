/** The `dmctl --config` file, an alternative to flags. */
import { ConfigError, checkKeys, lineOfPath, openToml, readDocument, Type, takeAddress, takeDuration, ValueRefusal } from "@skein/base";
import { dmErrors } from "../errors.ts";

const text = () => Type.String({ default: "" });
const shape = Type.Object({ "master-addr": text(), "rpc-timeout": text(), "ssl-ca": text(), "ssl-cert": text(), "ssl-key": text() });

/** TiDB DM's dmctl reads the same security keys as its servers. */
const unsupported = {
  "cert-allowed-cn": { off: [] },
  "ssl-ca-base64": { off: "" },
  "ssl-cert-base64": { off: "" },
  "ssl-key-base64": { off: "" },
} as const;

/** Throws 20004 with the location of the problem. */
export function readControlFile(toml: string, file: string): Readonly<Record<string, string>> {
  try {
    const document = openToml(toml, file);
    const placeOf = (key: string) => `${file}:${lineOfPath(document, key) ?? 1}`;
    checkKeys(document, { known: Object.keys(shape.properties), harmless: ["config-file"], unsupported });
    const values = readDocument(shape, document);
    const take = (key: "master-addr" | "rpc-timeout", read: (value: string) => string) => {
      try {
        return values[key] === "" ? "" : read(values[key]);
      } catch (error) {
        throw error instanceof ValueRefusal ? dmErrors.configToml([`${placeOf(key)}: ${key}: ${error.message}`]) : error;
      }
    };
    const addresses = (list: string) => list.split(",").map((value) => takeAddress({ value }));
    return {
      ...values,
      "master-addr": take("master-addr", (value) =>
        addresses(value)
          .filter((each) => each !== "")
          .join(","),
      ),
      "rpc-timeout": take("rpc-timeout", (value) => `${takeDuration({ value }, { min: 1 })}ms`),
    };
  } catch (error) {
    if (error instanceof ConfigError) throw dmErrors.configToml([error.message]);
    throw error;
  }
}
