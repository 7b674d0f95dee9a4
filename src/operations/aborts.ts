/**
 * Notifies waiting calls when their `AbortSignal` fires. Each signal gets one listener, however many calls
 * wait on it.
 */
import { AbortedError } from "../base/errors.ts";

export interface AbortWatch {
  /** Rejects with an `AbortedError` when the signal fires, and otherwise never settles. */
  readonly raised: Promise<never>;
  end(): void;
}

interface Waiting {
  readonly callers: Set<() => void>;
  readonly notify: () => void;
}

export class Aborts {
  private readonly waiting = new Map<AbortSignal, Waiting>();

  watch(signal: AbortSignal, key: string): AbortWatch {
    let caller = (): void => {};
    const raised = new Promise<never>((_resolve, reject) => {
      caller = () => reject(new AbortedError(key));
    });
    this.add(signal, caller);
    if (signal.aborted) caller();
    raised.catch(() => {});
    return { raised, end: () => this.remove(signal, caller) };
  }

  /** Settles as `work` does, or rejects with an `AbortedError` for the key as soon as the signal fires. */
  async within<A>(signal: AbortSignal, key: string, work: Promise<A>): Promise<A> {
    const watched = this.watch(signal, key);
    try {
      return await Promise.race([work, watched.raised]);
    } finally {
      watched.end();
    }
  }

  private add(signal: AbortSignal, caller: () => void): void {
    let known = this.waiting.get(signal);
    if (known === undefined) {
      const callers = new Set<() => void>();
      known = { callers, notify: () => callers.forEach((each) => each()) };
      this.waiting.set(signal, known);
      signal.addEventListener("abort", known.notify);
    }
    known.callers.add(caller);
  }

  private remove(signal: AbortSignal, caller: () => void): void {
    const known = this.waiting.get(signal);
    if (known === undefined) return;
    known.callers.delete(caller);
    if (known.callers.size > 0) return;
    this.waiting.delete(signal);
    signal.removeEventListener("abort", known.notify);
  }
}
