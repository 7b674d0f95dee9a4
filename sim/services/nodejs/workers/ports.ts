/**
 * Message ports that deliver messages as simulator events.
 *
 * Programs hold real `MessagePort` objects, so that Node itself clones messages, finds the ports in them and
 * checks transfer lists. But no message passes through the real ports: their methods are replaced with ones
 * that use an `Endpoint`.
 */
import { MessageChannel, MessagePort, type Transferable } from "node:worker_threads";
import { memoized } from "../../../engine/kernel/collections.ts";
import { Hold } from "../../../engine/nodejs/hold.ts";
import { symbolOf } from "../internals.ts";
import { nextTurn, type ProgramInstance } from "../program-instance.ts";

/** A cloned message in transit to another thread, with any ports that it transfers. */
export interface Parcel {
  readonly value: unknown;
  readonly endpoints: readonly Endpoint[];
}

export type Transfers = Iterable<Transferable> | { readonly transfer?: Iterable<Transferable> } | null;

/** The property from which Node reads `ports` when it creates a `MessageEvent`. */
const RECEIVED_PORTS = Symbol.for("nodejs.internal.kCurrentlyReceivingPorts");

const endpoints = new WeakMap<object, Endpoint>();
const owned = new WeakMap<ProgramInstance, Set<Endpoint>>();

function ownedBy(instance: ProgramInstance): Set<Endpoint> {
  return memoized(owned, instance, () => {
    const all = new Set<Endpoint>();
    instance.atEnd(() => all.forEach((endpoint) => endpoint.discard()));
    return all;
  });
}

/** One end of a message channel. It keeps its identity when its port is transferred to another thread. */
class Endpoint {
  port: MessagePort;
  peer: Endpoint = this;
  /** The thread that holds the port. Null during a transfer and after closing. */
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

  /**
   * Sets whether the port keeps its thread alive. Node calls `ref` on adding the first listener, and `unref`
   * on removing the last.
   */
  setRef(hasRef: boolean): void {
    if (this.owner === null) return;
    this.owner.hold.hasRef = hasRef;
    if (hasRef) this.wakeForAll();
  }

  start(): void {
    this.isStarted = true;
    this.wakeForAll();
  }

  /** Closes both ends. The peer still receives messages that were already sent. */
  close(): void {
    for (const parcel of this.inbox.splice(0)) for (const each of parcel.endpoints) each.discard();
    for (const side of [this, this.peer]) {
      if (side.state !== "open") continue;
      side.state = "closing";
      side.wake();
    }
  }

  /** Closes this end without emitting a `close` event on it. */
  discard(): void {
    this.state = "closed";
    this.disown();
    this.close();
    // Close the real port only once both ends are closed, since that also closes its peer, which could then
    // not be transferred.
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
  // Ignore the real port's close notification, whose timing is nondeterministic.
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
