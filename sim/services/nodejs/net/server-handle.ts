/** Simulates the native handles through which `net.Server` listens. */
import { AsyncResource } from "node:async_hooks";
import type { Listening, Socket } from "../../../engine/world/sockets/port.ts";
import { Hold, Holder } from "../../../engine/nodejs/hold.ts";
import { type ProgramInstance, rootOf, emitClosed } from "../program-instance.ts";
import { statusOf, type SystemProblem } from "./system-errors.ts";
import { ANY_6, describeEnd, type EndKind, type NamedEnd } from "./addresses.ts";
import { clusterWorkers } from "./shared-ports.ts";
import { TcpHandle } from "./tcp-handle.ts";
import { listenAt } from "./unix-sockets.ts";

/** The flags that Node passes to `fchmod` for the `readableAll` and `writableAll` options. */
const READABLE = 1;
const WRITABLE = 2;
/** The flag that Node passes for the `ipv6Only` option. */
const ONLY_IPV6 = 1;

type Accept = (connection: Socket) => void;

abstract class Listener extends Holder {
  /** Set by `net.Server`. */
  onconnection: (status: number, client: TcpHandle) => void = () => {};
  protected listening: Listening | null = null;
  protected readonly instance: ProgramInstance;
  protected readonly hold: Hold;
  private readonly context = new AsyncResource("TCPSERVERWRAP");
  private readonly kind: EndKind;

  constructor(instance: ProgramInstance, kind: EndKind = "plain") {
    super();
    this.instance = instance;
    this.kind = kind;
    this.hold = new Hold(instance, "TCPServerWrap");
  }

  protected abstract begin(accept: Accept): Listening | SystemProblem;

  listen(): number {
    const { instance, kind } = this;
    const listening = this.begin((connection) => {
      const accept = (): void => this.onconnection(0, TcpHandle.accepted(instance, connection, kind));
      instance.enter(accept, this.context);
    });
    if (typeof listening === "string") return statusOf(listening);
    this.listening = listening;
    // A worker can exit while its machine keeps running, so release its port then.
    if (instance.parent !== null)
      instance.atEnd(() => void (rootOf(instance).isOver || this.listening?.close()));
    this.hold.begin();
    return 0;
  }

  close(closed?: () => void): void {
    const wasListening = this.listening !== null;
    this.listening?.close();
    this.listening = null;
    // The pending close event keeps the program alive until it is emitted.
    if (wasListening || closed !== undefined) emitClosed(this.instance, () => closed?.());
    this.hold.end();
  }

  getAsyncId(): number {
    return -1;
  }
}

export class ServerHandle extends Listener {
  private readonly address: string;
  private readonly port: number;
  private readonly isOnlyIpv6: boolean;

  constructor(instance: ProgramInstance, address: string, port: number, flags = 0) {
    super(instance, address === ANY_6 ? "mapped" : "plain");
    this.address = address;
    this.port = port;
    this.isOnlyIpv6 = (flags & ONLY_IPV6) !== 0;
  }

  protected begin(accept: Accept): Listening | SystemProblem {
    const { instance, address, port, isOnlyIpv6 } = this;
    return (clusterWorkers.get(instance) ?? instance.machine.sockets).listen(
      { address, port, isOnlyIpv6 },
      accept,
    );
  }

  getsockname(end: NamedEnd): number {
    const { listening } = this;
    return listening === null
      ? statusOf("EINVAL")
      : describeEnd(end, { address: this.address, port: listening.at.port }, "plain");
  }
}

/** A Unix socket server. It needs no `getsockname`, because `net.Server` remembers the path. */
export class PathServerHandle extends Listener {
  private readonly path: string;
  private permit: (mode: number) => void = () => {};

  constructor(instance: ProgramInstance, path: string) {
    super(instance, "path");
    this.path = path;
  }

  protected begin(accept: Accept): Listening | SystemProblem {
    const listening = listenAt(this.instance, this.path, accept);
    if (typeof listening !== "string") this.permit = listening.permit;
    return listening;
  }

  fchmod(mode: number): number {
    this.permit(((mode & READABLE) !== 0 ? 0o444 : 0) | ((mode & WRITABLE) !== 0 ? 0o222 : 0));
    return 0;
  }
}

/** Rejects `listen({ fd })`, because simulated programs never inherit sockets. */
export class ForeignHandle extends Listener {
  protected begin(): SystemProblem {
    return "EINVAL";
  }
}
