export { type DurationSample, withSample } from "./duration-history.ts";
export { withPage } from "./with-page.ts";
