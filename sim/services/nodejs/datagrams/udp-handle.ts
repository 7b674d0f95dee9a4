/** Simulates the native UDP handle behind a `dgram.Socket`. */
import { AsyncResource } from "node:async_hooks";
import { isIP } from "node:net";
import type { SocketAddress } from "../../../engine/world/sockets/port.ts";
import { Hold, Holder } from "../../../engine/nodejs/hold.ts";
import { type ProgramInstance, rootOf } from "../program-instance.ts";
import { ANY, ANY_6, describeEnd, type NamedEnd } from "../net/addresses.ts";
import { statusOf } from "../net/system-errors.ts";
import { type UdpRouter, udpRouterOf, isMulticast, type Receiver } from "./exchange.ts";
import type { Packet } from "./packet.ts";

/** The maximum payload of a UDP datagram. */
const BYTES_MAX = 65_507;
const TTL_MAX = 255;
/** Linux's default socket buffer size. After a program sets a size, Linux reports twice that value. */
const BUFFER_BYTES = 212_992;
/** The value of Node's `UV_UDP_REUSEADDR` flag. */
const REUSE_ADDRESS = 4;

type Callback = (status: number, handle: UdpHandle, bytes: Uint8Array, from: NamedEnd) => void;

export class UdpHandle extends Holder implements Receiver {
  /** Set by `dgram.Socket`. */
  onmessage: Callback = () => {};
  onerror: () => void = () => {};
  at: SocketAddress = { address: ANY, port: 0 };
  isSharing = false;
  readonly groups = new Set<string>();
  private readonly exchange: UdpRouter;
  private readonly instance: ProgramInstance;
  protected readonly hold: Hold;
  private readonly context = new AsyncResource("UDPWRAP");
  private remote: SocketAddress | null = null;
  private mayBroadcast = false;
  private bufferBytes: readonly [send: number, receive: number] = [BUFFER_BYTES, BUFFER_BYTES];

  constructor(instance: ProgramInstance) {
    super();
    this.instance = instance;
    this.exchange = udpRouterOf(rootOf(instance));
    if (instance.parent !== null) instance.atEnd(() => this.exchange.receivers.delete(this));
    this.hold = new Hold(instance, "UDPWRAP");
  }

  /**
   * @param given the port. If the program gave no port, Node may pass another value, such as the callback.
   */
  bind(address: string, given: unknown, flags = 0): number {
    const port = typeof given === "function" ? 0 : Number(given);
    this.isSharing = (flags & REUSE_ADDRESS) !== 0;
    const found = this.exchange.findPort({ address, port }, this.isSharing);
    if (typeof found === "string") return statusOf(found);
    this.at = { address, port: found };
    this.exchange.receivers.add(this);
    return 0;
  }

  connect(address: string, port: number): number {
    this.remote = { address, port };
    return 0;
  }

  disconnect(): number {
    if (this.remote === null) return statusOf("ENOTCONN");
    this.remote = null;
    return 0;
  }

  /** @returns the byte count plus 1, which signals a synchronous send to Node, or a negative error number */
  send(_request: object, chunks: readonly Uint8Array[], _count: number, ...to: readonly unknown[]): number {
    const [port, address] = to;
    const target =
      typeof port === "number" ? { address: (address as string | null) ?? "127.0.0.1", port } : this.remote;
    const bytes = Buffer.concat(
      chunks.map((chunk) => Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength)),
    );
    if (target === null) return statusOf("EDESTADDRREQ");
    if (bytes.length > BYTES_MAX) return statusOf("EMSGSIZE");
    if (target.address === "255.255.255.255" && !this.mayBroadcast) return statusOf("EACCES");
    this.exchange.send(this.at, target, bytes);
    return bytes.length + 1;
  }

  receive({ from, bytes }: Packet): void {
    const { remote } = this;
    if (remote !== null && remote.port !== from.port) return;
    const sender: NamedEnd = {};
    describeEnd(sender, from, this.at.address === ANY_6 ? "mapped" : "plain");
    this.instance.enter(() => this.onmessage(bytes.length, this, bytes, sender), this.context);
  }

  recvStart(): number {
    this.hold.begin();
    return 0;
  }

  recvStop(): number {
    this.hold.end();
    return 0;
  }

  close(): void {
    this.exchange.receivers.delete(this);
    this.hold.end();
  }

  getsockname(end: NamedEnd): number {
    return this.at.port === 0 ? statusOf("EBADF") : describeEnd(end, this.at, "plain");
  }

  getpeername(end: NamedEnd): number {
    return this.remote === null ? statusOf("ENOTCONN") : describeEnd(end, this.remote, "plain");
  }

  setBroadcast(isOn: number): number {
    if (this.at.port === 0) return statusOf("EBADF");
    this.mayBroadcast = isOn !== 0;
    return 0;
  }

  setTTL(ttl: number): number {
    if (this.at.port === 0) return statusOf("EBADF");
    return ttl >= 1 && ttl <= TTL_MAX ? 0 : statusOf("EINVAL");
  }

  setMulticastTTL(ttl: number): number {
    if (this.at.port === 0) return statusOf("EBADF");
    return ttl >= 0 && ttl <= TTL_MAX ? 0 : statusOf("EINVAL");
  }

  setMulticastLoopback(): number {
    return this.at.port === 0 ? statusOf("EBADF") : 0;
  }

  setMulticastInterface(address: string): number {
    if (this.at.port === 0) return statusOf("EBADF");
    return isIP(address) > 0 && !isMulticast(address) ? 0 : statusOf("EINVAL");
  }

  addMembership(group: string): number {
    if (!isMulticast(group)) return statusOf("EINVAL");
    if (this.groups.has(group)) return statusOf("EADDRINUSE");
    this.groups.add(group);
    return 0;
  }

  dropMembership(group: string): number {
    if (!isMulticast(group)) return statusOf("EINVAL");
    return this.groups.delete(group) ? 0 : statusOf("EADDRNOTAVAIL");
  }

  addSourceSpecificMembership(_source: string, group: string): number {
    return this.addMembership(group);
  }

  dropSourceSpecificMembership(_source: string, group: string): number {
    return this.dropMembership(group);
  }

  /** @param size the new buffer size, or 0 to read the current size */
  bufferSize(size: number, isReceiving: boolean, problem: object): number | undefined {
    if (this.at.port === 0) {
      Object.assign(problem, {
        errno: statusOf("EBADF"),
        code: "EBADF",
        message: "bad file descriptor",
        syscall: isReceiving ? "uv_recv_buffer_size" : "uv_send_buffer_size",
      });
      return undefined;
    }
    const [send, receive] = this.bufferBytes;
    if (!(size > 0)) return isReceiving ? receive : send;
    this.bufferBytes = isReceiving ? [send, 2 * size] : [2 * size, receive];
    return size;
  }

  getSendQueueSize(): number {
    return 0;
  }

  getSendQueueCount(): number {
    return 0;
  }

  getAsyncId(): number {
    return this.context.asyncId();
  }
}
