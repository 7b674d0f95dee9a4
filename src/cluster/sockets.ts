/**
 * Connections between machines, as a node and its server use them: streams of bytes in order, which may end at any byte.
 * Programs have those of the operating system, the simulator has its own.
 */

export interface Sockets {
  /** The addresses of a host, in any order; an address has itself. @throws SocketError */
  resolve(host: string): Promise<readonly string[]>;
  /** Resolves when the other side has accepted. @throws SocketError */
  connect(endpoint: Endpoint): Promise<Connection>;
  /**
   * Calls `accept` for each connection that comes, which must `open` or `destroy` it at once.
   * @param endpoint port 0 takes any that is free
   * @param pendingMax how many connections may be open without having been admitted, including those in a TLS handshake. Beyond
   * that, the oldest of them is closed. There is no limit by default.
   * @throws SocketError
   */
  listen(
    endpoint: Endpoint,
    accept: (connection: Connection) => void,
    pendingMax?: () => number,
  ): Promise<Listener>;
}

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

export interface Listener {
  readonly endpoint: Endpoint;
  /** Accepts nobody any more; connections that are open stay so. */
  close(): Promise<void>;
}

export interface Connection {
  readonly remote: Endpoint;
  /** The address of this machine at which the other side has reached it, where that is known. */
  readonly local?: Endpoint | undefined;
  /** Written, and not yet taken by the operating system. */
  readonly waitingBytes: number;
  /** Exempts an accepted connection from the `pendingMax` of its listener. */
  admit?(): void;
  /** Begins to read; called once. What came before is kept until then. */
  open(handlers: ConnectionHandlers): void;
  /**
   * Nobody may change the bytes from here on. Never throws; what cannot be sent is lost with the connection.
   * @param isLast nothing more is written in this turn of the event loop, so it need not wait for that to end
   * @returns false when so much waits to be sent that the caller should wait for `onDrain`
   */
  write(bytes: Uint8Array, isLast?: boolean): boolean;
  /** Stops reading, so that the peer has to wait, until `resume`. */
  pause(): void;
  resume(): void;
  /** Sends what was written, then says that nothing more will come. */
  end(): void;
  /** Ends both directions at once; what waits is lost. */
  destroy(): void;
}

export interface ConnectionHandlers {
  onBytes(bytes: Uint8Array): void;
  /** Everything that was written has been taken. */
  onDrain?(): void;
  /** The peer will send nothing more. Without it the connection is ended in return. */
  onEnd?(): void;
  /** Called once, when nothing comes or goes any more; the last callback. Null: it was ended in order. */
  onClose(problem: SocketError | null): void;
}

export type SocketErrorCode =
  | "address-in-use"
  | "address-not-available"
  | "not-allowed"
  | "unknown-host"
  | "refused"
  | "unreachable"
  | "timed-out"
  | "reset"
  | "failed";

export class SocketError extends Error {
  readonly code: SocketErrorCode;

  constructor(code: SocketErrorCode, message: string, cause?: unknown) {
    super(message, { cause });
    this.name = "SocketError";
    this.code = code;
  }
}
