/**
 * A DOUBLE(M,D) rounds each value that it gets. With 15 decimals, that moves some values between 4 and 8 by their last bit although they
 * were rounded before. Such a value is sent one bit to the other side.
 */
import type { ByteString, ColumnDefinition } from "@skein/mysql";

export function mayDrift(...columns: (ColumnDefinition | undefined)[]): boolean {
  return columns.every((column) => column?.type.name === "double" && column.type.decimals === 15);
}

export function againstDrift(value: number): number {
  const whole = Math.floor(value);
  // The sum has no fraction, so it rounds halves to even, like the servers.
  const digits = (value - whole) * 1e15 + 2 ** 52 - 2 ** 52;
  return value + (value - (whole + digits / 1e15));
}

export function againstDriftSql(column: ByteString): ByteString {
  const value = `(${column} + 0e0)`;
  return `${value} + (${value} - (FLOOR${value} + ROUND((${value} - FLOOR${value}) * 1e15) / 1e15))`;
}
