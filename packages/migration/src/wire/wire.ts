import { loadSchema, type Schema, type ServiceCodec } from "@skein/rpc";
import { wireSchemaText } from "./schema-text.ts";

/** The parsed schema of package `pb`. */
export const wireSchema: Schema = loadSchema(wireSchemaText);
/** `pb.Master`: calls from dmctl, the gateway and workers. */
export const masterWire: ServiceCodec = wireSchema.service("pb.Master");
/** `pb.Worker`: calls from a master to a worker. */
export const workerWire: ServiceCodec = wireSchema.service("pb.Worker");

/** Names the source that a call to a worker is about, since a worker may serve several. URL-encoded. */
export const sourceHeader = "dm-source";
