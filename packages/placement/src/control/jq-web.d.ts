/** The library ships no types. */
declare module "jq-web" {
  const loading: Promise<{
    /** jq's output without the last newline. Throws when jq fails; the error's `stderr` holds jq's message. */
    raw(json: string, filter: string, flags: string[]): string | undefined;
  }>;
  export default loading;
}
