/**
 * Tracks which loads wait for which, to detect a deadlock at once: a loader that requests its own key,
 * directly or through other loaders. Otherwise each of them would wait until it timed out.
 *
 * `AsyncLocalStorage` identifies the calling loader. It slows down every promise in the process, so it is
 * enabled only while a loader runs.
 */
// `node:async_hooks` has nondeterministic async ids, but only its stored context is used here, and that is
// deterministic.
// oxlint-disable-next-line no-restricted-imports
import { AsyncLocalStorage } from "node:async_hooks";
import { InvalidArgumentError } from "../base/errors.ts";
import type { Hooks } from "../base/hooks.ts";
import { keyText } from "../base/key-names.ts";

/** The wait-for graph of running loads, which are identified by number. */
export class LoadWaits {
  private readonly calling = new AsyncLocalStorage<number>();
  /** For each load whose loader is running, the loads that it waits for, with one entry per wait. */
  private readonly running = new Map<number, number[]>();

  constructor(hooks: Pick<Hooks, "holds" | "whenCutOff">) {
    hooks.holds?.("loaders that run", () => this.running.size);
    hooks.whenCutOff?.(() => this.calling.disable());
  }

  /**
   * Runs a load's loader. Until `ended` is called, cache calls made by the loader are attributed to this
   * load.
   */
  run<A>(load: number, loader: () => A): A {
    this.running.set(load, []);
    return this.calling.run(load, loader);
  }

  ended(load: number): void {
    this.running.delete(load);
    if (this.running.size === 0) this.calling.disable();
  }

  /** Returns the load whose loader is making the current call, if any. */
  caller(): number | undefined {
    return this.running.size === 0 ? undefined : this.calling.getStore();
  }

  /**
   * Whether the current call comes from this load's loader, or from the loader of a load that it waits for.
   */
  isWaitingForCaller(load: number): boolean {
    const asking = this.caller();
    return asking !== undefined && this.running.has(load) && this.leadsTo(load, asking, new Set());
  }

  /** Records that the calling loader, if any, waits for this load. Returns a function that ends the wait. */
  begin(load: number): () => void {
    const asking = this.caller();
    const waits = asking === undefined ? undefined : this.running.get(asking);
    if (waits === undefined) return ignore;
    waits.push(load);
    return () => void waits.splice(waits.indexOf(load), 1);
  }

  /**
   * Creates a group of loads that share one loader call. Each load joins by calling the returned function.
   * For deadlock detection, later loads count as waiting for the first one.
   */
  group(): () => void {
    let first: number | undefined;
    return () => {
      const asking = this.caller();
      if (first === undefined) first = asking;
      else if (asking !== undefined) this.running.get(asking)?.push(first);
    };
  }

  private leadsTo(from: number, to: number, seen: Set<number>): boolean {
    if (from === to) return true;
    if (seen.has(from)) return false;
    seen.add(from);
    return this.running.get(from)?.some((next) => this.leadsTo(next, to, seen)) === true;
  }
}

function ignore(): void {}

export function circularLoadError(key: string): InvalidArgumentError {
  return new InvalidArgumentError(
    "invalid-loader",
    `a loader asked for ${keyText(key)}, whose load waits for that same loader; let it ask the source, or use get`,
  );
}
