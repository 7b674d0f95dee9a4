/**
 * Message ports whose messages are events of the kernel.
 *
 * A program holds real `MessagePort` objects, so that Node itself clones messages, finds the ports in them and checks transfer
 * lists. No message goes through them: their methods are replaced, and work on the `Endpoint` behind each.
 */
import { MessageChannel, MessagePort, type Transferable } from "node:worker_threads";
import { Hold } from "../../../engine/nodejs/hold.ts";
import { symbolOf } from "../internals.ts";
import { nextTurn, type ProgramInstance } from "../program-instance.ts";

/** A value on its way to another thread. */
export interface Parcel {
  readonly value: unknown;
  readonly endpoints: readonly Endpoint[];
}

export type Transfers = Iterable<Transferable> | { readonly transfer?: Iterable<Transferable> } | null;

/** Where Node looks for `ports` when it makes a `MessageEvent`. */
const RECEIVED_PORTS = Symbol.for("nodejs.internal.kCurrentlyReceivingPorts");

const endpoints = new WeakMap<object, Endpoint>();
const owned = new WeakMap<ProgramInstance, Set<Endpoint>>();

function ownedBy(instance: ProgramInstance): Set<Endpoint> {
  const all = owned.get(instance) ?? new Set();
  if (!owned.has(instance)) {
    owned.set(instance, all);
    instance.atEnd(() => {
      for (const endpoint of all) endpoint.discard();
    });
  }
  return all;
}

/** One side of a channel. It stays the same when its port is transferred. */
class Endpoint {
  port: MessagePort;
  peer: Endpoint = this;
  /** Null while it is being transferred, and once it is closed. */
  owner: { readonly instance: ProgramInstance; readonly hold: Hold } | null = null;
  private readonly inbox: Parcel[] = [];
  private state: "open" | "closing" | "closed" = "open";
  private isStarted = false;

  constructor(port: MessagePort) {
    this.port = port;
    this.moveTo(port);
  }

  moveTo(port: MessagePort): void {
    this.disown();
    endpoints.delete(this.port);
    this.port = Object.setPrototypeOf(port, PORT) as MessagePort;
    endpoints.set(port, this);
  }

  giveTo(instance: ProgramInstance): MessagePort {
    const hold = new Hold(instance, "MessagePort");
    hold.hasRef = false;
    hold.begin();
    this.owner = { instance, hold };
    ownedBy(instance).add(this);
    if (instance.isOver) this.discard();
    else if (this.state === "closing") this.wake();
    return this.port;
  }

  put(parcel: Parcel): void {
    if (this.state === "open") {
      this.inbox.push(parcel);
      this.wake();
    } else for (const each of parcel.endpoints) each.discard();
  }

  take(): Parcel | undefined {
    const parcel = this.inbox.shift();
    if (parcel !== undefined && this.owner !== null) unpack(this.owner.instance, parcel);
    if (this.state === "closing" && this.inbox.length === 0) this.wake();
    return parcel;
  }

  /** Node calls `ref` for the first listener and `unref` after the last. */
  setRef(hasRef: boolean): void {
    if (this.owner === null) return;
    this.owner.hold.hasRef = hasRef;
    if (hasRef) this.wakeForAll();
  }

  start(): void {
    this.isStarted = true;
    this.wakeForAll();
  }

  /** The peer still gets what was sent before. */
  close(): void {
    for (const parcel of this.inbox.splice(0)) for (const each of parcel.endpoints) each.discard();
    for (const side of [this, this.peer]) {
      if (side.state !== "open") continue;
      side.state = "closing";
      side.wake();
    }
  }

  /** Closes it without an event. */
  discard(): void {
    this.state = "closed";
    this.disown();
    this.close();
    // Closing a real port closes its peer, which could then not be transferred.
    if (this.peer.state === "closed") MessagePort.prototype.close.call(this.port);
  }

  private disown(): void {
    if (this.owner === null) return;
    this.owner.hold.end();
    ownedBy(this.owner.instance).delete(this);
    this.owner = null;
    this.isStarted = false;
  }

  private wakeForAll(): void {
    for (let i = 0; i < this.inbox.length; i++) this.wake();
  }

  private wake(): void {
    const { owner } = this;
    if (owner !== null) nextTurn(owner.instance, () => void (this.owner === owner && this.deliver()));
  }

  private deliver(): void {
    const { port } = this;
    if (this.inbox.length === 0) {
      if (this.state !== "closing") return;
      this.discard();
      port.dispatchEvent(new Event("close"));
    } else if (this.isStarted || port.listenerCount("message") > 0) {
      const parcel = this.take() as Parcel;
      Reflect.set(
        port,
        RECEIVED_PORTS,
        parcel.endpoints.map((each) => each.port),
      );
      port.emit("message", parcel.value);
    }
  }
}

const PORT: object = {
  __proto__: MessagePort.prototype,
  postMessage(this: MessagePort, value: unknown, transfers?: Transfers): void {
    endpoints.get(this)?.peer.put(pack(value, transfers));
  },
  start(this: MessagePort): void {
    endpoints.get(this)?.start();
  },
  close(this: MessagePort, closed?: () => void): void {
    if (typeof closed === "function") this.once("close", closed);
    endpoints.get(this)?.close();
  },
  ref(this: MessagePort): void {
    endpoints.get(this)?.setRef(true);
  },
  unref(this: MessagePort): void {
    endpoints.get(this)?.setRef(false);
  },
  hasRef(this: MessagePort): boolean {
    return endpoints.get(this)?.owner?.hold.hasRef ?? false;
  },
  // The real port closes at a time that no plan decides.
  [symbolOf(MessagePort.prototype, "handle_onclose")]() {},
};

/** @throws DOMException if the value cannot be cloned */
export function pack(value: unknown, transfers?: Transfers): Parcel {
  const given = transfers ?? [];
  const transfer = [...(Symbol.iterator in given ? given : (given.transfer ?? []))];
  const moved = transfer.flatMap((each) => endpoints.get(each) ?? []);
  const clone = structuredClone({ value, ports: moved.map(({ port }) => port) }, { transfer });
  for (const [index, endpoint] of moved.entries()) endpoint.moveTo(clone.ports[index] as MessagePort);
  return { value: clone.value, endpoints: moved };
}

export function unpack(instance: ProgramInstance, parcel: Parcel): unknown {
  for (const endpoint of parcel.endpoints) endpoint.giveTo(instance);
  return parcel.value;
}

export function createChannel(first: ProgramInstance, second = first): MessageChannel {
  const channel = new MessageChannel();
  const [one, other] = [new Endpoint(channel.port1), new Endpoint(channel.port2)];
  one.peer = other;
  other.peer = one;
  one.giveTo(first);
  other.giveTo(second);
  return channel;
}

export function receiveMessageOnPort(port: MessagePort): { readonly message: unknown } | undefined {
  const parcel = endpoints.get(port)?.take();
  return parcel && { message: parcel.value };
}
