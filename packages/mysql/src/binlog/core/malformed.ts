/** Thrown by the decoders for invalid bytes. Callers that know their origin turn it into a coded error. */
export class MalformedBinlogError extends Error {
  constructor(what: string, options?: ErrorOptions) {
    super(what, options);
    this.name = "MalformedBinlogError";
  }
}
