import { maskRemotePassword } from "../../target/core/remote-password.ts";

const charactersMax = 500;

/** As much of a statement as a message or a log line quotes. */
export const excerpt = (sql: string): string => maskRemotePassword(sql.slice(0, charactersMax));
