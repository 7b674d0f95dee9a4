/** Changes where a program connects and listens, for addresses that are fixed in its code. */

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

export interface Addressing {
  /** Undefined leaves the target as it is. */
  connecting(to: HostPort): HostPort | undefined;
  /** Null is every address of the machine. */
  listening(address: string | null, port: number): string | null;
}

export const isLoopback = (host: string): boolean => /^(?:localhost|127(?:\.\d+){3}|\[?::1\]?)$/i.test(host);

/** The same for all names of the machine itself. */
export const plainHost = (host: string): string =>
  isLoopback(host) || host === "0.0.0.0" ? "localhost" : host.toLowerCase();

function hostPortOf(text: string): HostPort {
  const colon = text.lastIndexOf(":");
  return { host: plainHost(text.slice(0, colon)), port: Number(text.slice(colon + 1)) };
}

/** See `forward` and `expose` of `ServiceProgram`. */
export function createAddressing(forward: Readonly<Record<string, string>> = {}, expose = false): Addressing {
  const pairs = Object.entries(forward).map(([from, to]) => ({ from: hostPortOf(from), to: hostPortOf(to) }));
  return {
    connecting: ({ host, port }) =>
      pairs.find(({ from }) => from.host === plainHost(host) && from.port === port)?.to,
    listening: (address) => (expose && address !== null && isLoopback(address) ? "0.0.0.0" : address),
  };
}
