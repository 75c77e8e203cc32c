import { define } from "@skein/base";

const facts = { class: "tidb-server", scope: "internal", level: "high" } as const;

export const sqlServerErrors = {
  cannotListen: define({
    ...facts,
    code: 74001,
    message: (address: string) => `cannot listen on ${address}`,
    workaround: "Stop the process that uses the address, or choose another with -host and -P, or with -socket.",
  }),
  badCertificate: define({
    ...facts,
    code: 74002,
    message: (cert: string, key: string) => `cannot use the certificate ${cert} with the key ${key}`,
    workaround:
      "Set security.ssl-cert and security.ssl-key to readable PEM files that belong together, and check security.ssl-ca if it is set.",
  }),
  clusterUnavailable: define({
    ...facts,
    code: 74003,
    message: (endpoints: string) => `the cluster at ${endpoints} did not become available`,
    workaround: "Check -path, and that PD and the stores are running.",
  }),
  badTemporaryFolder: define({
    ...facts,
    code: 74004,
    message: (folder: string) => `cannot keep temporary files in ${folder}`,
    workaround: "Set tmp-storage-path to a folder that this user may write to.",
  }),
};
