import { defineSqlError } from "@skein/expression";

export const protocolErrors = {
  tooManyConnections: defineSqlError(1040, "08004", () => "Too many connections; close some, or raise max_connections"),
  badHandshake: defineSqlError(1043, "08S01", (why: string) => `Bad handshake: ${why}`),
  unknownCommand: defineSqlError(1047, "08S01", (command: number) => `Unknown command ${command}`),
  shuttingDown: defineSqlError(1053, "08S01", () => "Server shutdown in progress; reconnect and repeat the statement"),
  rowTooLarge: defineSqlError(
    1118,
    "42000",
    (bytesMax: number) => `A row of the result has more than ${bytesMax} bytes; select fewer or shorter values`,
  ),
  packetTooLarge: defineSqlError(1153, "08S01", () => "Got a packet bigger than 'max_allowed_packet' bytes"),
  connectionLost: defineSqlError(1158, "08S01", () => "The connection to the client was lost"),
  malformedPacket: defineSqlError(1835, "HY000", () => "Malformed communication packet"),
  localFilesDisabled: defineSqlError(
    3948,
    "42000",
    () => "Loading local data is disabled; enable it in both the client (--local-infile) and the server (local_infile)",
  ),
};
