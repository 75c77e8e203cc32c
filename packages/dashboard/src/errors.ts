import { define } from "@skein/base";

const common = { class: "dashboard", scope: "internal", level: "high" } as const;

export const dashboardErrors = {
  badSettings: define({
    ...common,
    code: 80901,
    message: (file: string) => `cannot use the settings in ${file}`,
    workaround: "`tiup dm reload` or `tiup cluster reload` with `-R grafana` writes them again.",
  }),
  prometheusUnreachable: define({
    ...common,
    code: 80902,
    message: (address: string) => `no usable answer from Prometheus at ${address}`,
    workaround: "Check its status with `tiup dm display` or `tiup cluster display`.",
  }),
  pageNotBuilt: define({
    ...common,
    code: 80904,
    message: () => "cannot compile the dashboard of this checkout",
    workaround: "Run `./skein setup`, then reload the page.",
  }),
} as const;
