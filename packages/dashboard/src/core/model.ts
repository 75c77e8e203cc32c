/** The part of a Grafana dashboard that Skein writes and draws. */
export interface Dashboard {
  readonly id: string;
  readonly title: string;
  readonly panels: readonly Panel[];
}

export interface Panel {
  readonly title: string;
  readonly description: string;
  /** Grafana's name: `short`, `s`, `bytes`, `Bps` or `percentunit`. */
  readonly unit: string;
  readonly targets: readonly { readonly expr: string; readonly legendFormat: string }[];
}
