const addressWithPassword = /(['"])(\w+:\/\/[^:@/'"]*:)(?:(?!\1)[^\\]|\1\1|\\.|\\$)*(?=@|$)/gs;

/** A FEDERATED or CONNECT table has its server's password in its definition. The text may have been cut anywhere. */
export const maskRemotePassword = (sql: string): string => sql.replaceAll(addressWithPassword, "$1$2******");
