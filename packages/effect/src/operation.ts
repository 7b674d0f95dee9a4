/**
 * The lifetime of a fiber or a `runEffect` call: its owner, its children, its finalizers and its end.
 *
 * `endWith` enforces structured concurrency: an operation ends only after all its children have ended and its
 * finalizers have run. A new operation has only a few fields. The rest are in `LazyState`, which is allocated
 * on first use.
 */
import { createSystemClock, type Clock } from "@phyxius/clock";
import type { Waiter } from "@phyxius/clock/one-shot-timer";
import { type CancelToken, createOwnedCancelToken } from "./cancel-token.ts";
import { FinalizerScope } from "./finalizer-scope.ts";
import type { IdGenerator } from "./ids.ts";
import type { Cause } from "./result.ts";
import { SharedTimer } from "./shared-timer.ts";

class LazyState {
  /** The head of a list that runs through `olderSibling`. */
  declare youngestChild: Operation | undefined;
  declare whenChildless: (() => void) | undefined;
  /** The interrupted children that have not ended yet. Children started since then are not included. */
  declare ending: Set<Operation> | undefined;
  declare token: CancelToken | undefined;
  declare scope: FinalizerScope | undefined;
  declare id: string | undefined;
  declare deadline: Deadline | undefined;
  /** The deadline timer that a child started most recently, which its siblings may share. */
  declare childTimer: SharedTimer | undefined;
  /** The state shared by the whole run. It is set only on a root operation. */
  declare shared: Shared | undefined;
  /** The id generator for this operation and its descendants. */
  declare generateId: IdGenerator | undefined;

  constructor() {
    this.youngestChild = undefined;
    this.whenChildless = undefined;
    this.ending = undefined;
    this.token = undefined;
    this.scope = undefined;
    this.id = undefined;
    this.deadline = undefined;
    this.childTimer = undefined;
    this.shared = undefined;
    this.generateId = undefined;
  }
}

interface Deadline {
  readonly clock: Clock;
  readonly monoMs: number;
  readonly timeoutMs: number;
  readonly onExpire: (() => void) | undefined;
  /** The timer that enforces the deadline. Undefined for a zero timeout. */
  readonly timer: SharedTimer | undefined;
  readonly place: number;
}

function cancel(deadline: Deadline | undefined): void {
  deadline?.timer?.leave(deadline.place);
}

class Shared {
  idCount = 0;
  systemClock: Clock | undefined;
}

export abstract class Operation implements Waiter {
  // The fields use `declare` and assignment, because V8 initializes the class fields of derived classes much
  // more slowly.
  declare private owner: Operation | undefined;
  declare private lazyState: LazyState | undefined;
  /** The operation's phase or, once it has ended, the cause. */
  declare private phase: "running" | "ending" | Cause;
  /** Once the operation is interrupted, its own code may start no more children. */
  declare private isInterrupted: boolean;
  // Children form an intrusive linked list. A `Set` in a long-lived parent would keep ended children alive
  // through V8's discarded hash tables.
  declare private olderSibling: Operation | undefined;
  declare private youngerSibling: Operation | undefined;

  constructor(owner: Operation | undefined, generateId?: IdGenerator) {
    this.owner = owner;
    this.lazyState = undefined;
    this.phase = "running";
    this.isInterrupted = false;
    this.olderSibling = undefined;
    this.youngerSibling = undefined;
    if (generateId !== undefined) this.own.generateId = generateId;
    owner?.addChild(this);
  }

  /** Requests that the operation end now. Safe to call at any time, and more than once. */
  abstract interrupt(reason?: Error): void;

  /**
   * Whether the deadline can still end the operation. False if the operation is already ending for another
   * reason.
   */
  protected get canExpire(): boolean {
    return this.isRunning;
  }

  protected abstract expire(timeoutMs: number): void;

  get isRunning(): boolean {
    return this.phase === "running";
  }

  get isEnded(): boolean {
    return this.phase !== "running" && this.phase !== "ending";
  }

  get admitsChildren(): boolean {
    return !this.isEnded && !this.isInterrupted;
  }

  get cancelToken(): CancelToken {
    const { own } = this;
    if (own.token === undefined) {
      own.token = createOwnedCancelToken((kind) => this.makeId(kind));
      if (this.isInterrupted) own.token.cancel();
    }
    return own.token;
  }

  get scope(): FinalizerScope {
    const { own } = this;
    if (own.scope === undefined) {
      own.scope = new FinalizerScope();
      if (this.phase !== "running" && this.phase !== "ending") own.scope.closeThen(this.phase, ignore);
    }
    return own.scope;
  }

  get id(): string {
    return (this.own.id ??= this.makeId("effect"));
  }

  makeId(kind: string): string {
    const { generateId } = this;
    return generateId === undefined ? `${kind}-${++this.shared.idCount}` : generateId();
  }

  /** Returns a system clock, created on first use, for runs that were given no clock. */
  fallbackClock(): Clock {
    return (this.shared.systemClock ??= createSystemClock());
  }

  /**
   * Returns the milliseconds until the nearest deadline of this operation or its ancestors. The result is
   * rounded up like a timer's delay, so it is 0 only when the time is up.
   */
  remainingMs(): number | undefined {
    let remainingMs: number | undefined;
    for (let operation: Operation | undefined = this; operation !== undefined; operation = operation.owner) {
      const deadline = operation.lazyState?.deadline;
      if (deadline === undefined) continue;
      const leftMs = Math.ceil(deadline.monoMs - deadline.clock.now().monoMs);
      const ownMs = Math.max(0, Math.min(leftMs, deadline.timeoutMs));
      if (remainingMs === undefined || ownMs < remainingMs) remainingMs = ownMs;
    }
    return remainingMs;
  }

  /**
   * Sets a deadline `timeoutMs` from now, unless there is an earlier one. The deadline does not limit the
   * cleanup of children and finalizers after the operation's own work has ended.
   */
  limit(clock: Clock, timeoutMs: number, onExpire?: () => void): void {
    if (!this.isRunning) return;
    const { own } = this;
    const nowMs = clock.now().monoMs;
    const monoMs = nowMs + timeoutMs;
    if (own.deadline !== undefined && own.deadline.monoMs <= monoMs) return;
    cancel(own.deadline);
    const timer = timeoutMs > 0 ? this.timerFor(clock, nowMs, timeoutMs) : undefined;
    own.deadline = { clock, monoMs, timeoutMs, onExpire, timer, place: timer?.join(this) ?? 0 };
    if (timer === undefined) this.onDue();
  }

  private timerFor(clock: Clock, nowMs: number, timeoutMs: number): SharedTimer {
    // Do not share timers on a simulated clock, which has no `nextTurn`. The simulator attributes each timer
    // to a single cause, and saved plans rely on that.
    if (clock.nextTurn === undefined) return new SharedTimer(clock, nowMs, timeoutMs);
    const family = (this.owner ?? this).own;
    if (family.childTimer?.fits(clock, nowMs, timeoutMs) !== true)
      family.childTimer = new SharedTimer(clock, nowMs, timeoutMs);
    return family.childTimer;
  }

  /** Called when the deadline's timer fires. */
  onDue(): void {
    const deadline = this.lazyState?.deadline;
    if (deadline === undefined || !this.canExpire) return;
    deadline.onExpire?.();
    this.expire(deadline.timeoutMs);
  }

  isWithin(other: Operation): boolean {
    for (let operation: Operation | undefined = this; operation !== undefined; operation = operation.owner)
      if (operation === other) return true;
    return false;
  }

  isOwnedBy(other: Operation): boolean {
    return this.owner === other;
  }

  /** Moves a child to this operation's owner, or makes it a root if there is none. */
  promote(child: Operation): void {
    const successor = this.owner;
    if (successor === undefined) child.own.shared = this.shared;
    child.own.generateId ??= this.lazyState?.generateId;
    this.removeChild(child);
    child.owner = successor;
    successor?.addChild(child);
    // Interrupt the moved child only if its new owner is already interrupting this operation. If this
    // operation started later, it is part of the owner's cleanup and must finish.
    if (successor?.isInterrupted === true && successor.own.ending?.has(this) === true) child.interrupt();
  }

  /** Fixes the operation's outcome, so that later events cannot change it. */
  protected decide(): void {
    this.phase = "ending";
    cancel(this.lazyState?.deadline);
  }

  /** Cancels the token, so that cooperating code stops, and interrupts all children. */
  protected interruptWithin(reason: Error | undefined, done: () => void): void {
    this.isInterrupted = true;
    this.lazyState?.token?.cancel();
    this.interruptChildren(reason, done);
  }

  /**
   * Ends the operation now if it has no children or finalizers. If it returns true, the caller must deliver
   * the result and call `leaveOwner`.
   */
  protected endAtOnce(cause: Cause): boolean {
    const { lazyState } = this;
    if (lazyState !== undefined) {
      if (hasChildren(lazyState) || lazyState.scope !== undefined) return false;
      cancel(lazyState.deadline);
    }
    this.phase = cause;
    return true;
  }

  /**
   * Removes this operation from its owner. Call it after delivering the result, because an owner that waits
   * for its last child ends during this call.
   */
  protected leaveOwner(): void {
    this.owner?.removeChild(this);
  }

  /** Ends the children, runs the finalizers, ends any children that those started, and then calls `done`. */
  protected endWith(cause: Cause, done: () => void): void {
    if (this.endAtOnce(cause)) {
      this.end(cause, done);
      return;
    }
    this.decide();
    if (hasChildren(this.own)) this.interruptChildren(undefined, () => this.endScope(cause, done));
    else this.endScope(cause, done);
  }

  private endScope(cause: Cause, done: () => void): void {
    const { scope } = this;
    if (scope.closeNow(cause)) this.endLateChildren(cause, done);
    else scope.whenClosed(() => this.endLateChildren(cause, done));
  }

  private endLateChildren(cause: Cause, done: () => void): void {
    if (hasChildren(this.own)) this.interruptChildren(undefined, () => this.end(cause, done));
    else this.end(cause, done);
  }

  private end(cause: Cause, done: () => void): void {
    this.phase = cause;
    done();
    this.leaveOwner();
  }

  /** The id generator of this operation or of its nearest ancestor that has one. */
  private get generateId(): IdGenerator | undefined {
    for (let operation: Operation | undefined = this; operation !== undefined; operation = operation.owner)
      if (operation.lazyState?.generateId !== undefined) return operation.lazyState.generateId;
    return undefined;
  }

  private get shared(): Shared {
    let root: Operation = this;
    while (root.owner !== undefined) root = root.owner;
    return (root.own.shared ??= new Shared());
  }

  private get own(): LazyState {
    return (this.lazyState ??= new LazyState());
  }

  private interruptChildren(reason: Error | undefined, done: () => void): void {
    const { lazyState } = this;
    if (lazyState?.youngestChild === undefined) {
      done();
      return;
    }
    lazyState.whenChildless = done;
    const children: Operation[] = [];
    for (let child: Operation | undefined = lazyState.youngestChild; child; child = child.olderSibling) {
      children.push(child);
    }
    lazyState.ending = new Set(children);
    // Interrupt the youngest first, as with finalizers. Iterate over a copy, because a child may leave the
    // list at once.
    for (const child of children) child.interrupt(reason);
  }

  private addChild(child: Operation): void {
    const { own } = this;
    const older = own.youngestChild;
    if (older !== undefined) older.youngerSibling = child;
    child.olderSibling = older;
    own.youngestChild = child;
  }

  private removeChild(child: Operation): void {
    const { own } = this;
    const { olderSibling: older, youngerSibling: younger } = child;
    if (younger !== undefined) younger.olderSibling = older;
    else if (own.youngestChild === child) own.youngestChild = older;
    if (older !== undefined) older.youngerSibling = younger;
    child.olderSibling = undefined;
    child.youngerSibling = undefined;
    const done = own.whenChildless;
    if (done === undefined) return;
    own.ending?.delete(child);
    if (hasChildren(own)) {
      // Children that were started during the cleanup are no longer needed, so interrupt them too.
      if (own.ending?.size === 0) this.interruptChildren(undefined, done);
      return;
    }
    own.whenChildless = undefined;
    own.ending = undefined;
    done();
  }
}

function hasChildren({ youngestChild }: LazyState): boolean {
  return youngestChild !== undefined;
}

function ignore(): void {}
