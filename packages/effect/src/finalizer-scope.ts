/**
 * A stack of finalizers, which run exactly once, in reverse order, with the cause of the end.
 *
 * `push` takes O(1), and `close` O(finalizers). A finalizer's errors are ignored, so that the others still
 * run. A finalizer pushed after the end runs at once, since nothing else would release its resource.
 */
import { type Cause, isPromiseLike } from "./result.ts";

export type Finalizer = (cause: Cause) => void | Promise<void>;

interface Pushed {
  readonly finalizer: Finalizer;
  readonly below: Pushed | undefined;
}

export class FinalizerScope {
  // The fields use `declare` and assignment for speed, because many client operations have a scope: see
  // `Operation`.
  declare private top: Pushed | undefined;
  declare private endedWith: Cause | undefined;
  /** The promise from an explicit call of `close`, if there was one. */
  declare private closing: Promise<void> | undefined;
  /** The promise of the asynchronous finalizer that is running. */
  declare private pending: PromiseLike<void> | undefined;
  /** The scope that receives all finalizers after `moveTo`. */
  declare private successor: FinalizerScope | undefined;

  constructor() {
    this.top = undefined;
    this.endedWith = undefined;
    this.closing = undefined;
    this.pending = undefined;
    this.successor = undefined;
  }

  /** How many finalizers are waiting. O(finalizers). */
  get size(): number {
    let size = 0;
    if (this.endedWith === undefined) for (let each = this.top; each !== undefined; each = each.below) size++;
    return size;
  }

  push(finalizer: Finalizer): void {
    if (this.successor !== undefined) this.successor.push(finalizer);
    else if (this.endedWith === undefined) this.top = { finalizer, below: this.top };
    else start(finalizer, this.endedWith);
  }

  /**
   * Resolves when every finalizer has run, and returns the same promise if called again. If the scope is
   * already closing with its operation, it resolves at once, because a finalizer that awaited it would
   * deadlock.
   */
  close(cause: Cause): Promise<void> {
    if (this.closing !== undefined) return this.closing;
    if (this.endedWith !== undefined) return Promise.resolve();
    return (this.closing = new Promise((resolve) => this.closeThen(cause, resolve)));
  }

  /** Like `close`, with a callback that is called synchronously if no finalizer is asynchronous. */
  closeThen(cause: Cause, done: () => void): void {
    if (this.closeNow(cause)) done();
    else this.whenClosed(done);
  }

  /** Closes the scope. Returns false if a finalizer is asynchronous; then use `whenClosed` to wait. */
  closeNow(cause: Cause): boolean {
    // The scope has ended already. Return false if `close` was called explicitly, because that call may still
    // be in progress.
    if (this.endedWith !== undefined) return this.closing === undefined;
    this.endedWith = cause;
    return this.runAll(cause);
  }

  whenClosed(done: () => void): void {
    if (this.closing === undefined) this.runRest(done);
    else void this.closing.then(done);
  }

  /** Moves all current and future finalizers to another scope, in order, without running any. */
  moveTo(other: FinalizerScope): void {
    const pushed: Pushed[] = [];
    for (let each = this.top; each !== undefined; each = each.below) pushed.push(each);
    this.top = undefined;
    this.successor = other;
    for (const { finalizer } of pushed.reverse()) other.push(finalizer);
  }

  private runRest(done: () => void): void {
    this.pending?.then(() => {
      if (this.runAll(this.endedWith as Cause)) done();
      else this.runRest(done);
    });
  }

  /** Runs the remaining finalizers. Returns false on reaching an asynchronous one. */
  private runAll(cause: Cause): boolean {
    for (let next = this.top; next !== undefined; next = this.top) {
      this.top = next.below;
      this.pending = start(next.finalizer, cause);
      if (this.pending !== undefined) return false;
    }
    return true;
  }
}

/** Runs a finalizer. Returns a promise that never rejects, or undefined if it finished synchronously. */
function start(finalizer: Finalizer, cause: Cause): PromiseLike<void> | undefined {
  try {
    const pending: unknown = finalizer(cause);
    if (isPromiseLike(pending)) return pending.then(ignore, ignore);
  } catch {
    // Ignore the error, so that the other finalizers still run.
  }
  return undefined;
}

function ignore(): void {}
