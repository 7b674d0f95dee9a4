/**
 * `MessageChannel` and `BroadcastChannel` for a simulated program. A broadcast reaches only threads of the
 * same process.
 */
import { codedError } from "../coded-error.ts";
import { Hold } from "../../../engine/nodejs/hold.ts";
import { nextTurn, type ProgramInstance } from "../program-instance.ts";
import { createChannel } from "./ports.ts";

/** The open broadcast channels of each process, keyed by its main thread. */
const broadcasts = new WeakMap<ProgramInstance, Set<BroadcastChannel>>();

class BroadcastChannel extends EventTarget {
  readonly name: string;
  onmessage: ((event: Event) => void) | null = null;
  readonly #instance: ProgramInstance;
  readonly #hold: Hold;
  readonly #open: Set<BroadcastChannel>;

  constructor(instance: ProgramInstance, ...given: readonly unknown[]) {
    super();
    if (given.length === 0)
      throw codedError("ERR_MISSING_ARGS", 'The "name" argument must be specified', TypeError);
    this.name = "".concat(given[0] as string);
    this.#instance = instance;
    this.#hold = new Hold(instance, "MessagePort");
    this.#hold.begin();
    this.#open = broadcasts.get(instance.mainThread) ?? new Set();
    broadcasts.set(instance.mainThread, this.#open.add(this));
    this.addEventListener("message", (event) => this.onmessage?.(event));
  }

  postMessage(value: unknown): void {
    if (!this.#open.has(this)) throw new DOMException("BroadcastChannel is closed.", "InvalidStateError");
    const sent: unknown = structuredClone(value);
    for (const other of this.#open) {
      if (other === this || other.name !== this.name) continue;
      nextTurn(other.#instance, () => {
        if (this.#open.has(other))
          other.dispatchEvent(new MessageEvent("message", { data: structuredClone(sent) }));
      });
    }
  }

  close(): void {
    this.#open.delete(this);
    this.#hold.end();
  }

  ref(): this {
    this.#hold.hasRef = true;
    return this;
  }

  unref(): this {
    this.#hold.hasRef = false;
    return this;
  }
}

export function createChannels(
  instance: ProgramInstance,
): Readonly<Record<"MessageChannel" | "BroadcastChannel", unknown>> {
  return {
    MessageChannel: new Proxy(MessageChannel, {
      construct: (_, _given, { prototype }) =>
        Object.setPrototypeOf(createChannel(instance), prototype as object) as object,
    }),
    BroadcastChannel: new Proxy(BroadcastChannel, {
      construct: (target, given: unknown[], newTarget) =>
        Reflect.construct(target, [instance, ...given], newTarget) as object,
    }),
  };
}
