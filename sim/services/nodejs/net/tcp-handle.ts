/**
 * Simulates the native TCP handle behind `net.Socket`. As on a real system, small writes complete
 * immediately, and a write that finds the send buffer full completes once there is space.
 */
import { AsyncResource } from "node:async_hooks";
import type { Socket } from "node:net";
import type {
  KeepaliveSettings,
  Socket as Connection,
  SocketAddress,
  SocketProblem,
} from "../../../engine/world/sockets/port.ts";
import { Hold } from "../../../engine/nodejs/hold.ts";
import { type ProgramInstance, nextTurn, emitClosed } from "../program-instance.ts";
import {
  createWriteRequest,
  noteReadError,
  noteWritten,
  ownerOf,
  type Request,
  type StreamHandle,
} from "../internals.ts";
import {
  ANY,
  ANY_6,
  describeEnd,
  type EndKind,
  isMapped,
  isOfMachine,
  LOOPBACK,
  type NamedEnd,
  targetOf,
} from "./addresses.ts";
import { tryAddresses } from "./attempts.ts";
import { statusOf, type SystemProblem } from "./system-errors.ts";
import { portAt } from "./unix-sockets.ts";
import { activeWiretap, type SocketTap } from "./wiretap.ts";
import { WritingStream } from "./writing-stream.ts";
import { HOST_ENOTCONN } from "../host/error-numbers.ts";

/** The size of Node's read buffer. */
const BYTES_AT_ONCE = 65_536;

const LINUX_KEEPALIVE: KeepaliveSettings = { idleMs: 7_200_000, intervalMs: 75_000, probes: 9 };

export class TcpHandle extends WritingStream {
  /** The maximum size of one read. It changes if the program supplies its own read buffer. */
  private bytesAtOnce = BYTES_AT_ONCE;
  /** A handle stays paused until the program starts reading. */
  private isPaused = true;
  private hasEnded = false;
  /** The rest of a received chunk, if the program paused partway through it. */
  private unread: Uint8Array | null = null;
  /** Set and read by `net.Socket`. */
  reading = false;
  readonly #tap: SocketTap | undefined;
  private readonly hold: Hold;
  /**
   * The async context of the code that created the connection. The connection's events are emitted in this
   * context.
   */
  private readonly context = new AsyncResource("TCPWRAP");
  private connection: Connection | null = null;
  /** The local address and port that the program has bound, if any. */
  private from: Partial<SocketAddress> = {};
  private kind: EndKind = "plain";
  private isOpen = false;
  private isConnecting = false;
  private isClosed = false;
  private written = 0;
  private keepalive = LINUX_KEEPALIVE;
  /** The write and shutdown requests that are waiting for the send buffer to drain. */
  private waiting: Request[] = [];

  constructor(instance: ProgramInstance) {
    super(instance);
    this.hold = new Hold(instance, "TCPSocketWrap");
    instance.connections.add(this);
    this.#tap = activeWiretap()?.socket(instance, this);
  }

  /**
   * The traffic recorder of this socket. A getter, so that logging a socket prints the same text with or
   * without one.
   */
  get tap(): SocketTap | undefined {
    return this.#tap;
  }

  static accepted(instance: ProgramInstance, connection: Connection, kind: EndKind): TcpHandle {
    const handle = new TcpHandle(instance);
    handle.connection = connection;
    handle.kind = kind;
    handle.tap?.accepted(connection);
    return handle;
  }

  get owner(): Socket {
    return this.secured ?? ownerOf(this);
  }

  /** The handle that receives incoming data: the TLS handle that wraps this one, if there is one. */
  private get reader(): Partial<Pick<StreamHandle, "onread">> {
    return (this.secured as unknown as { readonly _handle: StreamHandle | null } | null)?._handle ?? this;
  }

  get bytesWritten(): number {
    return this.written;
  }

  get writeQueueSize(): number {
    return this.connection?.waitingBytes ?? 0;
  }

  /** @param port undefined when the address is a path */
  connect(request: Request, address: string, port?: number): number {
    if (port !== undefined) return this.connectTo(request, address, port);
    this.kind = "path";
    const found = portAt(this.instance, address);
    if (typeof found === "number") return this.connectTo(request, LOOPBACK, found);
    this.isConnecting = true;
    this.noteActivity();
    nextTurn(this.instance, () => {
      this.isConnecting = false;
      this.noteActivity();
      if (!this.isClosed) request.oncomplete(statusOf(found), this, request, true, true);
    });
    return 0;
  }

  private connectTo(request: Request, first: string, port: number): number {
    const { instance, owner } = this;
    const { sockets } = instance.machine;
    const context = new AsyncResource("TCPCONNECTWRAP");
    this.isConnecting = true;
    this.noteActivity();
    const over = (problem: SystemProblem | null): void => {
      this.isConnecting = false;
      if (problem !== null) this.connection = null;
      this.noteActivity();
    };
    tryAddresses(first, {
      instance,
      socket: owner,
      port,
      connect: (to, callback) => {
        this.connection?.reset();
        const address = targetOf(to);
        if (address === null) {
          nextTurn(instance, () => callback("EADDRNOTAVAIL"));
          return;
        }
        const enter = (problem: SocketProblem | null): void =>
          instance.enter(() => {
            if (this.isClosed) return;
            this.tap?.connected(problem);
            callback(problem);
          }, context);
        const options = { from: this.from, acceptsFirst: true };
        this.connection = sockets.connect({ address, port }, enter, options);
        this.tap?.connecting(this.connection);
      },
      fail: (error) => {
        over("ECONNREFUSED");
        owner.destroy(error);
      },
      end: (problem) => {
        over(problem);
        request.oncomplete(problem === null ? 0 : statusOf(problem), this, request, true, true);
      },
    });
    return 0;
  }

  connect6(request: Request, address: string, port: number): number {
    if (isMapped(address)) this.kind = "mapped";
    return this.connectTo(request, address, port);
  }

  /** @param port 0 or undefined selects any free port */
  bind(address: string, port?: number): number {
    const { sockets } = this.instance.machine;
    if (!isOfMachine(address, sockets.address)) return statusOf("EADDRNOTAVAIL");
    if (port && sockets.hasPort?.(port) === true) return statusOf("EADDRINUSE");
    this.from = { ...(address !== ANY && { address }), ...(port && { port }) };
    return 0;
  }

  bind6(address: string, port?: number): number {
    return this.bind(address === ANY_6 ? ANY : address, port);
  }

  readStart(): number {
    const { connection } = this;
    if (connection === null) return statusOf("ENOTCONN");
    this.isPaused = false;
    this.noteActivity();
    if (this.unread !== null) nextTurn(this.instance, () => this.resumeReading());
    else if (this.isOpen) connection.resume();
    else this.open(connection);
    return 0;
  }

  readStop(): number {
    this.isPaused = true;
    this.noteActivity();
    this.connection?.pause();
    return 0;
  }

  /** Called when the program supplies its own read buffer, through the `onread` option. */
  override useUserBuffer(buffer: Uint8Array): void {
    this.bytesAtOnce = buffer.length;
    super.useUserBuffer(buffer);
  }

  shutdown(request: Request): number {
    const { connection } = this;
    if (connection === null) return HOST_ENOTCONN;
    this.tap?.ended();
    connection.end();
    if (connection.waitingBytes > 0) this.wait(request);
    else nextTurn(this.instance, () => request.oncomplete(0));
    return 0;
  }

  reset(closed?: () => void): number {
    this.connection?.reset();
    this.connection = null;
    this.close(closed);
    return 0;
  }

  isClosing(): boolean {
    return this.isClosed;
  }

  close(closed?: () => void): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.tap?.closed();
    this.hold.end();
    this.instance.connections.delete(this);
    this.letGo();
    emitClosed(this.instance, () => {
      this.completeWrites(statusOf("ECANCELED"));
      closed?.call(this);
    });
  }

  getsockname(end: NamedEnd): number {
    const { connection, from } = this;
    const local = connection?.local ?? (from.port === undefined ? null : { address: ANY, port: 0, ...from });
    return local === null ? statusOf("EINVAL") : describeEnd(end, local, this.kind);
  }

  getpeername(end: NamedEnd): number {
    const { connection } = this;
    return connection === null ? statusOf("ENOTCONN") : describeEnd(end, connection.remote, this.kind);
  }

  setNoDelay(): number {
    return 0;
  }

  /** The defaults match libuv's. A delay of 0 keeps the current settings. */
  setKeepAlive(isOn: boolean, delayS: number, intervalS?: number, probes?: number): number {
    if (isOn && delayS > 0) {
      this.keepalive = { idleMs: delayS * 1000, intervalMs: (intervalS || 1) * 1000, probes: probes || 10 };
    }
    this.connection?.keepAlive?.(isOn ? this.keepalive : null);
    return 0;
  }

  ref(): void {
    this.hold.hasRef = true;
  }

  unref(): void {
    this.hold.hasRef = false;
  }

  hasRef(): boolean {
    return this.hold.hasRef;
  }

  protected write(request: Request | null, bytes: Uint8Array): number | Request {
    const { connection } = this;
    noteWritten(bytes.length, false);
    if (connection === null) return statusOf(this.isClosed ? "EBADF" : "EPIPE");
    this.written += bytes.length;
    this.instance.onWrite?.(bytes, connection);
    connection.write(this.tap?.wrote(bytes) ?? bytes);
    if (connection.waitingBytes === 0) return 0;
    noteWritten(bytes.length, true);
    const waiting = request ?? createWriteRequest();
    this.wait(waiting);
    return request === null ? waiting : 0;
  }

  private open(connection: Connection): void {
    this.isOpen = true;
    connection.open({
      bytes: (bytes) => this.enter(() => this.read(bytes)),
      drained: () => this.enter(() => this.completeWrites()),
      ended: () => {
        this.hasEnded = true;
        this.enter(() => {
          this.tap?.lost(null);
          this.emitEOF();
        });
        this.noteActivity();
      },
      closed: (problem) => {
        this.connection = null;
        this.noteActivity();
        if (problem === null) return;
        this.enter(() => {
          this.tap?.lost(problem);
          // After EOF nothing reads from the socket, so only pending writes see the error.
          if (this.hasEnded) {
            this.completeWrites(statusOf("EPIPE"));
            return;
          }
          noteReadError(statusOf(problem));
          this.reader.onread?.();
        });
      },
    });
  }

  private enter(work: () => void): void {
    this.instance.enter(work, this.context);
  }

  private read(bytes: Uint8Array): void {
    let rest = bytes;
    while (rest.length > this.bytesAtOnce && !this.isPaused) {
      this.tap?.reading(this.bytesAtOnce);
      this.readBuffer(rest.subarray(0, this.bytesAtOnce));
      rest = rest.subarray(this.bytesAtOnce);
    }
    if (this.isPaused) this.unread = rest;
    else {
      this.tap?.reading(rest.length);
      this.readBuffer(rest);
    }
    this.tap?.hasRead();
  }

  private resumeReading(): void {
    const { unread, connection } = this;
    if (unread === null || this.isPaused) return;
    this.unread = null;
    this.read(unread);
    if (!this.isPaused) connection?.resume();
  }

  private completeWrites(status = 0): void {
    const { waiting } = this;
    this.waiting = [];
    for (const request of waiting) request.oncomplete(status, this);
    this.noteActivity();
  }

  private wait(request: Request): void {
    const { connection } = this;
    // Open the connection, paused, if the program has never read from it, since it reports `drained` only
    // once open.
    if (connection !== null && !this.isOpen) {
      this.open(connection);
      connection.pause();
    }
    this.waiting.push(request);
    this.noteActivity();
  }

  /** A connection keeps the program alive only while it is connecting, reading, or waiting to send. */
  private noteActivity(): void {
    const isReading = this.connection !== null && !this.isPaused && !this.hasEnded;
    if (!this.isClosed && (this.isConnecting || isReading || this.waiting.length > 0)) this.hold.begin();
    else this.hold.end();
  }

  /**
   * Detaches from the connection. Data already written is still sent, and any further incoming data causes a
   * reset.
   */
  letGo(): void {
    const { connection } = this;
    this.connection = null;
    if (connection === null) return;
    if (this.isConnecting || connection.hasUnread) {
      connection.reset();
      return;
    }
    connection.keepAlive?.(null);
    connection.end();
    connection.open({ bytes: () => connection.reset(), drained() {}, ended() {}, closed() {} });
  }
}
