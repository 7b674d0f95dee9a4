/**
 * Observes one side of a connection from inside its program. With TLS it sees the plaintext, so it needs no
 * keys.
 */
import type { Http2Stream } from "node:http2";
import type { SocketTap, TappedHandle, TlsStream } from "../nodejs/net/wiretap.ts";
import { joinChunks } from "../nodejs/net/writing-stream.ts";
import type { ProgramInstance } from "../nodejs/program-instance.ts";
import { wrapMethod } from "../nodejs/replacement.ts";
import type { Socket } from "../../engine/world/sockets/port.ts";
import { type Attribute, type CallLog, Connection } from "./connection.ts";
import type { Side } from "../wire/decoder.ts";
import type { Attribution } from "./live-call.ts";
import type { Origins } from "./origins.ts";
import { Sender } from "./steps.ts";
import { withoutPool } from "../../engine/files/without-pool.ts";

export interface TappedCallLog extends CallLog {
  readonly origins: Origins;
  /** The connections, keyed by the client's socket. */
  readonly connections: Map<Socket, Connection>;
  /** The origin of each `node:http` request and each `node:http2` stream. */
  readonly requests: WeakMap<object, Attribution>;
  /** The open HTTP/2 streams of each socket. */
  readonly streams: WeakMap<object, Http2Stream[]>;
  /** The socket whose decrypted bytes TLS is currently delivering to the program. */
  decrypting: TappedSocket | null;
  lastRead: Connection | null;
}

const TLS_WRITES: Readonly<Record<string, (data: never, areBuffers: boolean) => Uint8Array>> = {
  writev: joinChunks,
  writeBuffer: (bytes: Uint8Array) => Uint8Array.from(bytes),
  writeUtf8String: (text: string) => Buffer.from(text, "utf8"),
  writeAsciiString: (text: string) => Buffer.from(text, "latin1"),
  writeLatin1String: (text: string) => Buffer.from(text, "latin1"),
  writeUcs2String: (text: string) => Buffer.from(text, "utf16le"),
};

export class TappedSocket implements SocketTap {
  private readonly recording: TappedCallLog;
  private readonly instance: ProgramInstance;
  private readonly handle: TappedHandle;
  private readonly opener: Attribution;
  private side: Side = "client";
  private connection: Connection | undefined;
  private tls: TlsStream | null = null;
  private plainBytes = 0;
  private decryptedBytes = 0;

  constructor(recording: TappedCallLog, instance: ProgramInstance, handle: TappedHandle) {
    this.recording = recording;
    this.instance = instance;
    this.handle = handle;
    this.opener = { ...recording.origins.here(), evidence: "context" };
  }

  connecting(socket: Socket): void {
    const { recording, instance } = this;
    const { id, sockets } = instance.machine;
    const { address, port } = socket.remote;
    const server = address === socket.local.address ? id : (sockets.nameOf?.(address) ?? address);
    this.connection?.close("abandoned");
    const connection = new Connection(
      recording,
      recording.connections.size,
      { client: id, server },
      port,
      () => this.opener,
    );
    recording.connections.set(socket, (this.connection = connection));
    if (recording.hasSenders) connection.senders.client = new Sender(instance, socket);
    instance.atEnd(() => connection.close("crashed"));
  }

  connected(problem: string | null): void {
    this.recording.origins.resume(this.opener.origin);
    if (problem === null) this.connection?.connected();
    else this.connection?.close("refused", problem);
  }

  accepted(socket: Socket): void {
    const { peer } = socket;
    this.side = "server";
    if (peer) this.connection = this.recording.connections.get(peer);
    if (this.connection && this.recording.hasSenders)
      this.connection.senders.server = new Sender(this.instance, socket);
  }

  secured(tls: TlsStream): void {
    this.tls = tls;
    for (const [name, bytesOf] of Object.entries(TLS_WRITES)) {
      wrapMethod(tls, name, (write: (...args: [unknown, never, boolean]) => unknown) => (...args) => {
        withoutPool(() => this.decode(bytesOf(args[1], args[2])));
        return write.apply(tls, args);
      });
    }
  }

  wrote(bytes: Uint8Array): Uint8Array {
    const substitute = this.tls === null ? withoutPool(() => this.decode(bytes)) : undefined;
    this.connection?.senders[this.side]?.wrote(bytes);
    return substitute ?? bytes;
  }

  reading(count: number): void {
    if (this.tls === null) this.plainBytes += count;
    else this.recording.decrypting = this;
    if (this.tls === null || this.decryptedBytes === 0) this.arrived();
  }

  hasRead(): void {
    this.catchUp();
    this.recording.decrypting = null;
  }

  /**
   * Detects newly decrypted bytes from the TLS byte count, because TLS may pass plaintext straight to Node's
   * HTTP parser.
   */
  catchUp(): void {
    const count = this.tls?.bytesRead ?? 0;
    if (count <= this.decryptedBytes) return;
    this.decryptedBytes = count;
    this.arrived();
  }

  ended(): void {
    withoutPool(() => this.connection?.ended(this.side));
  }

  closed(): void {
    this.catchUp();
    this.ended();
    if (this.side !== "client") return;
    // With TLS, the server's close notification makes the program close first. That still counts as a lost
    // connection.
    if (this.handle.owner.readableEnded) this.lost(null);
    else this.connection?.close("abandoned");
  }

  lost(problem: string | null): void {
    if (this.side !== "client" || this.connection === undefined) return;
    if (problem === null) this.arrived();
    this.recording.origins.answer(this.connection.close("reset", problem));
  }

  /** @returns replacement bytes to send, if an error is injected */
  private decode(written: Uint8Array): Uint8Array | undefined {
    if (this.connection === undefined || written.length === 0 || this.instance.isOver) return undefined;
    this.recording.decrypting?.catchUp();
    this.connection.isEncrypted = this.tls !== null;
    const bytes = Buffer.isBuffer(written)
      ? written
      : Buffer.from(written.buffer, written.byteOffset, written.length);
    const sent = this.connection.wrote(this.side, bytes, this.attribute);
    return sent === bytes ? undefined : sent;
  }

  private readonly attribute: Attribute = (stream) => {
    const { requests, streams, origins, needsContent } = this.recording;
    if (!needsContent) return this.opener;
    const { owner } = this.handle;
    const request =
      stream === undefined
        ? (Reflect.get(owner, "_httpMessage") as object | undefined)
        : streams.get(owner)?.find(({ id }) => id === stream);
    return (request && requests.get(request)) ?? origins.here();
  };

  private arrived(): void {
    const { connection, side, recording } = this;
    if (connection === undefined) return;
    recording.lastRead = connection;
    const calls = connection.read(side, this.plainBytes + this.decryptedBytes);
    if (!recording.needsContent) return;
    const answered = side === "client" ? calls.filter(({ answer }) => answer !== null) : [];
    if (answered.length > 0) recording.origins.answer(answered);
    else if (calls[0] !== undefined) recording.origins.serve(calls[0]);
    else if (side === "client" && !connection.hasCalls) recording.origins.resume(this.opener.origin);
  }
}
