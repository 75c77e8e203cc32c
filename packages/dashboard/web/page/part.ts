import type { Content } from "./dom.ts";

/** One product's share of the page. */
export interface Part {
  readonly title: string;
  readonly server: string;
  readonly exampleAddress: string;
  /** What to do when its server gives no usable answer. */
  readonly advice: string;
  readonly views: readonly string[];
  /** Reads the cluster's state and returns the content of each view. */
  load(): Promise<Readonly<Record<string, Content>>>;
}
