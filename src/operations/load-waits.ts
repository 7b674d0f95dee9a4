/**
 * Tracks which loads wait for which, to detect a deadlock at once: a loader that requests its own key, directly or through other
 * loaders. Otherwise each of them would wait until it timed out.
 *
 * `AsyncLocalStorage` identifies the calling loader. It slows down every promise in the process, so it is enabled only while a
 * loader runs.
 */
// `node:async_hooks` has nondeterministic async ids, but only its stored context is used here, and that is deterministic.
// oxlint-disable-next-line no-restricted-imports
import { AsyncLocalStorage } from "node:async_hooks";
import { InvalidArgumentError } from "../base/errors.ts";
import type { Hooks } from "../base/hooks.ts";
import { keyText } from "../base/key-names.ts";

/** The wait-for graph of running loads, which are identified by number. */
export interface LoadWaits {
  /** Runs a load's loader. Until `ended` is called, cache calls made by the loader are attributed to this load. */
  run<A>(load: number, loader: () => A): A;
  ended(load: number): void;
  /** Returns the load whose loader is making the current call, if any. */
  caller(): number | undefined;
  /** Whether the current call comes from this load's loader, or from the loader of a load that it waits for. */
  isWaitingForCaller(load: number): boolean;
  /** Records that the calling loader, if any, waits for this load. Returns a function that ends the wait. */
  begin(load: number): () => void;
  /**
   * Creates a group of loads that share one loader call. Each load joins by calling the returned function. For deadlock
   * detection, later loads count as waiting for the first one.
   */
  group(): () => void;
}

export function createLoadWaits(hooks: Pick<Hooks, "holds" | "whenCutOff"> = {}): LoadWaits {
  const calling = new AsyncLocalStorage<number>();
  /** For each load whose loader is running, the loads that it waits for, with one entry per wait. */
  const running = new Map<number, number[]>();
  hooks.holds?.("loaders that run", () => running.size);
  hooks.whenCutOff?.(() => calling.disable());

  function caller(): number | undefined {
    return running.size === 0 ? undefined : calling.getStore();
  }

  function leadsTo(from: number, to: number, seen: Set<number>): boolean {
    if (from === to) return true;
    if (seen.has(from)) return false;
    seen.add(from);
    return running.get(from)?.some((next) => leadsTo(next, to, seen)) === true;
  }

  return {
    caller,
    run(load, loader) {
      running.set(load, []);
      return calling.run(load, loader);
    },
    ended(load) {
      running.delete(load);
      if (running.size === 0) calling.disable();
    },
    isWaitingForCaller(load) {
      const asking = caller();
      return asking !== undefined && running.has(load) && leadsTo(load, asking, new Set());
    },
    begin(load) {
      const asking = caller();
      const waits = asking === undefined ? undefined : running.get(asking);
      if (waits === undefined) return ignore;
      waits.push(load);
      return () => void waits.splice(waits.indexOf(load), 1);
    },
    group() {
      let first: number | undefined;
      return () => {
        const asking = caller();
        if (first === undefined) first = asking;
        else if (asking !== undefined) running.get(asking)?.push(first);
      };
    },
  };
}

function ignore(): void {}

export function circularLoadError(key: string): InvalidArgumentError {
  return new InvalidArgumentError(
    "invalid-loader",
    `a loader asked for ${keyText(key)}, whose load waits for that same loader; let it ask the source, or use get`,
  );
}
