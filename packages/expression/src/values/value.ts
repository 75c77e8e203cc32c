import type { ByteString } from "@skein/mysql";

/**
 * A value carries no tag: its `SqlType` gives the meaning. Each value has one representation within a type.
 *
 * kind           | representation
 * ---------------|-----------------------------------------------------------------------------------------
 * integer        | `Integer` (also YEAR and BIT)
 * decimal        | `Integer`, multiplied by 10 ** scale: 12.50 in DECIMAL(5,2) is 1250
 * double         | finite number (FLOAT: rounded to 32 bits)
 * string         | ByteString: UTF-8 whatever the declared charset, or any bytes if the collation is binary
 * members        | ByteString: the name of the ENUM member, or the names of the SET members joined by commas
 * date, datetime | `2024-01-31`, `2024-01-31 23:59:59.120` with exactly `scale` fractional digits
 * timestamp      | like datetime, in UTC; conversions apply the session's time zone
 * time           | number of microseconds
 * json           | ByteString: the document as MySQL prints it
 */
export type Value = null | number | bigint | string;
export type PresentValue = NonNullable<Value>;
export type Row = readonly Value[];

/** A number whenever it is a safe integer, otherwise a bigint. */
export type Integer = number | bigint;

/** The longest string that a function returns: MySQL's default `max_allowed_packet`. */
export const resultBytesMax = 64 * 1024 * 1024;

const nonAscii = /[\u0080-\uffff]/;

export const isAscii = (text: string): boolean => !nonAscii.test(text);
export const encodeUtf8 = (text: string): ByteString => (isAscii(text) ? text : Buffer.from(text, "utf8").toString("latin1"));
export const decodeUtf8 = (bytes: ByteString): string => (isAscii(bytes) ? bytes : Buffer.from(bytes, "latin1").toString("utf8"));
