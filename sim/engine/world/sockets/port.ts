import type { MessageHold } from "../network/message-hold.ts";

/**
 * Connections as the operating system of a machine offers them to a program: ordered bytes in both
 * directions, which may be split anywhere. Callbacks are never called within the call that requests them.
 */
export interface SocketsPort {
  /** The present address of the machine. */
  readonly address: string;
  /**
   * Gives the machine an additional address, from which it connects from now on. Only simulated machines
   * support this.
   */
  addAddress?(): void;
  /** Looks up the addresses of a host, which takes time. */
  lookup(host: string, callback: (problem: SocketProblem | null, addresses: readonly string[]) => void): void;
  /** The reverse lookup of an address. Only simulated machines support this. */
  nameOf?(address: string): string | null;
  /**
   * @param callback called with null when the other side has accepted, or with the reason why the connection
   *   failed
   */
  connect(
    to: SocketAddress,
    callback: (problem: SocketProblem | null) => void,
    options?: ConnectOptions,
  ): Socket;
  /** Whether the machine has a socket on this port. Only simulated machines support this. */
  hasPort?(port: number): boolean;
  /**
   * @param at port 0 takes any free port
   * @param accept called with each connection, which it may open at once or later
   */
  listen(at: ListenAddress, accept: (socket: Socket) => void): Listening | SocketProblem;
}

export interface ConnectOptions {
  /** The local address and port. By default, the machine's address and any free port. */
  readonly from?: Partial<SocketAddress>;
  /**
   * If true and the machine connects to itself, the server accepts before the client's callback is called.
   */
  readonly acceptsFirst?: boolean;
}

export interface SocketAddress {
  readonly address: string;
  readonly port: number;
}

export interface ListenAddress extends SocketAddress {
  /** If true, a wildcard address matches only IPv6 addresses. */
  readonly isOnlyIpv6?: boolean;
}

export interface Listening {
  readonly at: SocketAddress;
  /** Stops accepting connections. Open ones stay open. */
  close(): void;
}

export interface Socket {
  readonly local: SocketAddress;
  readonly remote: SocketAddress;
  /** The other end, once the connection is established. Only simulated connections have this. */
  readonly peer?: Socket | null;
  /** The number of written bytes that are queued because the operating system's buffers are full. */
  readonly waitingBytes: number;
  /** Whether there is data that the program has not read. */
  readonly hasUnread: boolean;
  /**
   * Injects a fault. With "lost", the next write breaks the connection. With a time in microseconds, written
   * bytes are held back until that time, and with a hold until its release.
   */
  hinder?(until: number | "lost" | MessageHold): void;
  /** Starts reading. Earlier data is kept until then. */
  open(reader: SocketReader): void;
  /** Sends bytes. The caller must not change them afterwards. Does nothing if the connection is over. */
  write(bytes: Uint8Array): void;
  pause(): void;
  resume(): void;
  /** Turns TCP keepalive on, or off with null. Only simulated connections support this. */
  keepAlive?(settings: KeepaliveSettings | null): void;
  /** Ends this direction after everything that was written. */
  end(): void;
  /** Resets the connection and notifies the other side. This side gets no further callbacks. */
  reset(): void;
}

/** `TCP_KEEPIDLE`, `TCP_KEEPINTVL` and `TCP_KEEPCNT`. */
export interface KeepaliveSettings {
  readonly idleMs: number;
  readonly intervalMs: number;
  readonly probes: number;
}

export interface SocketReader {
  bytes(bytes: Uint8Array): void;
  /** Called when all queued bytes have been handed to the operating system. */
  drained(): void;
  /** Called when the other side has ended its direction. */
  ended(): void;
  /** The final callback. `problem` is null if both sides ended the connection in order. */
  closed(problem: SocketProblem | null): void;
}

/** Error codes as operating systems name them. */
export type SocketProblem =
  "EADDRINUSE" | "EADDRNOTAVAIL" | "EAI_AGAIN" | "ECONNREFUSED" | "ECONNRESET" | "ENOTFOUND" | "ETIMEDOUT";
