/** Notifies waiting calls when their `AbortSignal` fires. Each signal gets one listener, however many calls wait on it. */
import { AbortedError } from "../base/errors.ts";

export interface AbortWatch {
  /** Rejects with an `AbortedError` when the signal fires, and otherwise never settles. */
  readonly raised: Promise<never>;
  end(): void;
}

export interface Aborts {
  watch(signal: AbortSignal, key: string): AbortWatch;
  /** Settles as `work` does, or rejects with an `AbortedError` for the key as soon as the signal fires. */
  within<A>(signal: AbortSignal, key: string, work: Promise<A>): Promise<A>;
}

interface Waiting {
  readonly callers: Set<() => void>;
  readonly notify: () => void;
}

export function createAborts(): Aborts {
  const waiting = new Map<AbortSignal, Waiting>();

  function add(signal: AbortSignal, caller: () => void): void {
    let known = waiting.get(signal);
    if (known === undefined) {
      const callers = new Set<() => void>();
      known = { callers, notify: () => callers.forEach((each) => each()) };
      waiting.set(signal, known);
      signal.addEventListener("abort", known.notify);
    }
    known.callers.add(caller);
  }

  function remove(signal: AbortSignal, caller: () => void): void {
    const known = waiting.get(signal);
    if (known === undefined) return;
    known.callers.delete(caller);
    if (known.callers.size > 0) return;
    waiting.delete(signal);
    signal.removeEventListener("abort", known.notify);
  }

  function watch(signal: AbortSignal, key: string): AbortWatch {
    let caller = (): void => {};
    const raised = new Promise<never>((_resolve, reject) => {
      caller = () => reject(new AbortedError(key));
    });
    add(signal, caller);
    if (signal.aborted) caller();
    raised.catch(() => {});
    return { raised, end: () => remove(signal, caller) };
  }

  return {
    watch,
    async within(signal, key, work) {
      const watched = watch(signal, key);
      try {
        return await Promise.race([work, watched.raised]);
      } finally {
        watched.end();
      }
    },
  };
}
