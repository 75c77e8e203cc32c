export interface Address {
  readonly host: string;
  readonly port: number;
}

/** `host:port` or `[ipv6%nic]:port`. Null if it is neither. */
export function parseAddress(written: string, defaultPort?: number): Address | null {
  const [, bracketed, plain, digits] = /^(?:\[([^\]]+)\]|([^\s:[\]]+))(?::(\d+))?$/.exec(written.trim()) ?? [];
  const host = bracketed ?? plain;
  const port = Number(digits ?? defaultPort);
  return host !== undefined && port >= 1 && port <= 65535 ? { host, port } : null;
}

export function formatAddress({ host, port }: Address): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
