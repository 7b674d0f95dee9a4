/** Changes where a program connects and listens, for addresses that are fixed in its code. */

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** Maps a `host:port` or a Unix socket path to the `host:port` to connect to instead. */
export type Forward = Readonly<Record<string, string>>;

export interface Addressing {
  /** Returns the address to connect to instead, or undefined to keep the original. */
  connecting(to: HostPort): HostPort | undefined;
  connectingToPath(path: string): HostPort | undefined;
  /** Returns the address to listen on. Null means all addresses of the machine. */
  listening(address: string | null, port: number): string | null;
}

export const isLoopback = (host: string): boolean => /^(?:localhost|127(?:\.\d+){3}|\[?::1\]?)$/i.test(host);

/** Normalizes a host name, mapping every alias of the local machine to "localhost". */
export const plainHost = (host: string): string =>
  isLoopback(host) || host === "0.0.0.0" ? "localhost" : host.toLowerCase();

/** Strips the port and any IPv6 brackets, since sockets take the address without them. */
const hostOf = (text: string): string => text.replaceAll(/[[\]]|:\d+$/g, "").toLowerCase();

const hostPortOf = (text: string): HostPort => ({
  host: plainHost(hostOf(text)),
  port: Number(text.split(":").at(-1)),
});

/** Returns the host names that the `forward` rules redirect to `host` or to one of its subdomains. */
export function hostsForwardedTo(host: string, forwards: readonly Forward[]): string[] {
  const asked = forwards.flatMap(Object.entries<string>).flatMap(([from, to]) => {
    if (from.startsWith("/") || !`.${hostPortOf(to).host}`.endsWith(`.${host}`)) return [];
    const name = hostOf(from);
    return plainHost(name) === "localhost" ? [name, "localhost", "127.0.0.1", "::1", "0.0.0.0"] : name;
  });
  return [...new Set(asked)];
}

/**
 * Implements the machine file options `forward` (redirect connections) and `expose` (listen on all addresses,
 * not only loopback).
 */
export function createAddressing(forward: Forward = {}, expose = false): Addressing {
  const pairs = Object.entries(forward).map(([from, to]) => ({ from: hostPortOf(from), to: hostPortOf(to) }));
  return {
    connecting: ({ host, port }) =>
      pairs.find(({ from }) => from.host === plainHost(host) && from.port === port)?.to,
    connectingToPath: (path) =>
      Object.hasOwn(forward, path) ? hostPortOf(forward[path] as string) : undefined,
    listening: (address) => (expose && address !== null && isLoopback(address) ? "0.0.0.0" : address),
  };
}
