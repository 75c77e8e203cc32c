/** An error or warning as MySQL clients receive it. Match on `errno`. The message is ordinary text, not a ByteString. */
export class SqlError extends Error {
  override readonly name = "SqlError";
  readonly errno: number;
  readonly sqlState: string;

  constructor(errno: number, sqlState: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.errno = errno;
    this.sqlState = sqlState;
  }
}

export interface SqlErrorDefinition<Args extends unknown[]> {
  (...args: Args): SqlError;
  readonly errno: number;
  readonly sqlState: string;
  readonly message: (...args: Args) => string;
  is(error: unknown): error is SqlError;
}

export function defineSqlError<Args extends unknown[]>(
  errno: number,
  sqlState: string,
  message: (...args: Args) => string,
): SqlErrorDefinition<Args> {
  return Object.assign((...args: Args) => new SqlError(errno, sqlState, message(...args)), {
    errno,
    sqlState,
    message,
    is: (error: unknown): error is SqlError => error instanceof SqlError && error.errno === errno,
  });
}

export const notSupported = defineSqlError(1235, "42000", (feature: string) => `This server does not support ${feature}`);
