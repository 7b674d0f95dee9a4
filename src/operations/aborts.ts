/** Notifies waiting calls that their signal was raised, with one listener for each signal, however many wait. */
import { AbortedError } from "../base/errors.ts";

/** Somebody who waits under a signal. */
export interface AbortWatch {
  /** Rejects with an `AbortedError` as soon as the signal is raised, and never ends otherwise. */
  readonly raised: Promise<never>;
  /** Nobody waits any more. */
  end(): void;
}

export interface Aborts {
  watch(signal: AbortSignal, key: string): AbortWatch;
  /** Ends as the work does, or with an `AbortedError` of the key as soon as the signal is raised. */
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
    // Somebody may stop waiting before he begins.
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
