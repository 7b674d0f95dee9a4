/**
 * Which loads wait for which, so that one that would wait for itself is noticed at once: a loader that asks for its own
 * key, or for one whose loader asks for the first. Each would wait until its time is over.
 *
 * Node tells on whose behalf code runs (`AsyncLocalStorage`), which makes every promise dearer. So it is asked to only
 * while a loader runs.
 */
// The numbers that this module gives out differ between runs. What it keeps for a caller does not.
// oxlint-disable-next-line no-restricted-imports
import { AsyncLocalStorage } from "node:async_hooks";
import { InvalidArgumentError } from "../base/errors.ts";
import type { Hooks } from "../base/hooks.ts";
import { keyText } from "../base/key-names.ts";

/** Loads by number. */
export interface LoadWaits {
  /** Starts the loader of a load: whatever it asks for until `ended` is called, it is known who asks. */
  run<A>(load: number, loader: () => A): A;
  ended(load: number): void;
  /** The load whose loader calls this, if any. */
  caller(): number | undefined;
  /** Whether whoever calls this is the loader of the load, or of one that the load waits for. */
  isWaitingForCaller(load: number): boolean;
  /** If a loader calls this, its load waits for this one until the result is called. */
  begin(load: number): () => void;
  /** For loads that share a call of one loader. Each calls the result: they all wait for the first, which makes the call. */
  group(): () => void;
}

export function createLoadWaits(hooks: Pick<Hooks, "holds" | "whenCutOff"> = {}): LoadWaits {
  const calling = new AsyncLocalStorage<number>();
  /** By load whose loader runs: those it waits for, each as often as it does. */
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

export function refuseCircle(key: string): InvalidArgumentError {
  return new InvalidArgumentError(
    "invalid-loader",
    `a loader asked for ${keyText(key)}, whose load waits for that same loader; let it ask the source, or use get`,
  );
}
