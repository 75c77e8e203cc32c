/** Between the SQL layer's ByteStrings and the key-value client's bytes. */
import { keyText } from "@skein/base";
import type { KeyRange } from "@skein/expression";
import type { ScanRange } from "@skein/kvclient";
import type { ByteString } from "@skein/mysql";

export const bytesOf = (text: ByteString): Uint8Array => Buffer.from(text, "latin1");
export const textOrNull = (bytes: Uint8Array | null): ByteString | null => (bytes === null ? null : keyText(bytes));
export const scanRangeOf = ({ start, end }: KeyRange): ScanRange => ({ start: bytesOf(start), end: bytesOf(end) });

/** The part of the meta space that the engine keeps for itself. */
export const enginePrefix = "m\xff";
