/**
 * The unfinished calls of one key. The line admits them in groups, and a group must end before the next one
 * begins. A busy key stays fast, because a group takes as many calls as it can without changing their order:
 *
 * - Calls whose order makes no difference, such as reads, run side by side.
 * - Changes go straight into the queue of a policy that `keepsOrder`, which combines them. Reads between them
 *   enter that queue as updates that change nothing. `repeats.ts` keeps their order if one has to try again.
 * - A `set` or `delete` takes along the calls before it whose effect it overwrites: see `overwrite.ts`.
 */
// oxlint-disable-next-line no-restricted-imports -- Only the stored context is used, which is deterministic.
import { AsyncResource } from "node:async_hooks";
import { IndeterminateError, UnavailableError } from "../../base/errors.ts";
import { keyText } from "../../base/key-names.ts";
import { formatVersion } from "../../base/version.ts";
import { type Found, leave, type PolicyNode } from "../../policies/policy.ts";
import { deadlineOf, type Operation } from "../../replication/operation.ts";
import type { OperationHost } from "../host.ts";
import { type CallKind, mayQueueBehind, mayRunBeside, PUT, READS, REPEATERS, TOUCH } from "./call-kinds.ts";
import { Overwrite, overwrittenCount } from "./overwrite.ts";
import { HELD_BACK, type Repeat, Repeats } from "./repeats.ts";
import type { Step, Work } from "./step.ts";

/** What a line needs of a `Ticket`. */
export interface Place {
  readonly kind: CallKind;
  readonly number: number;
  line: Line | null;
  state: "new" | "waiting" | "admitted" | "ended";
  /** The operations that wait. A read in a namespace has several if it has abandoned a generation. */
  steps: Step[] | null;
  runningCount: number;
  /** The operation that began last. */
  operation: Operation | null;
  /** True for a read or touch that shares a round with later writes, and so cannot be repeated. */
  isCombined: boolean;
  /** What the call's last attempt has said about another one. */
  repeat: Repeat;
  /** True if the call has been held back since its last attempt began. */
  wasHeldBack: boolean;
  /** Starts a key of a batch ahead of its turn. It is `needed` if that was wanted before the batch began. */
  hurry: (() => void) | "needed" | "unstarted" | null;
}

/** A call that is held back more often is in a queue that may not keep up. */
const HELD_BACK_USUAL = 2;
const OVERLOADED = "too many calls for the key were waiting on this node";

export class Line {
  /** How many of the calls are not reads. */
  changeCount = 0;
  private readonly host: OperationHost;
  /** The calls that are not admitted yet. Ended ones are dropped when they reach the front. */
  private waiting: Place[] = [];
  private waitingCount = 0;
  /** How many waiting calls could enter the policy's queue behind a read. */
  private queueableCount = 0;
  private admittedCount = 0;
  /** The kinds in the admitted group, and the call that was admitted last. */
  private kinds = 0;
  private last: Place;
  private touchTtlMs: number | undefined;
  private overwrite: Overwrite<Place> | null = null;
  /** The admitted calls that have no operation in the policy, in their order. */
  private idle: Place[] = [];
  private readonly repeats = new Repeats();
  /** The calls of batches, which may not have started yet. */
  private batched: Place[] = [];
  /** The monotonic time since which some call has always been waiting. */
  private busySinceMs = 0;
  /** The call that `shed` has rejected last. It stays in front until its caller has the error. */
  private rejected: Place | null = null;

  constructor(host: OperationHost, first: Place) {
    this.host = host;
    this.last = first;
    this.note(first);
    this.admit(first);
    this.repeats.set(first, first.repeat);
    if (first.runningCount === 0) this.idle.push(first);
  }

  add(place: Place): void {
    this.note(place);
    if (this.waitingCount === 0) this.busySinceMs = this.host.clock.now().monoMs;
    place.state = "waiting";
    this.waiting.push(place);
    this.countWaiting(place, 1);
    this.advance();
  }

  /** Returns whether the line is empty now. */
  remove(place: Place, state: Place["state"]): boolean {
    if ((place.kind & READS) === 0) this.changeCount--;
    this.repeats.set(place, "no");
    if (state === "waiting") this.countWaiting(place, -1);
    else this.admittedCount--;
    while (this.batched[0]?.state === "ended") this.batched.shift();
    // Nobody waits for the result of a read that was aborted or abandoned.
    if (place.steps !== null) this.start(place);
    if (this.overwrite?.carrier === place) this.endOverwrite(this.overwrite);
    this.advance();
    return this.admittedCount + this.waitingCount === 0;
  }

  hasOnly(place: Place): boolean {
    return place.state === "admitted" && this.admittedCount === 1 && !place.isCombined;
  }

  mayRunNow(place: Place): boolean {
    return place.state === "ended" || this.hasOnly(place) || (place.state === "admitted" && !this.isQueued());
  }

  wait<A>(place: Place, operation: Operation, work: Work<A>): Promise<A> {
    return new Promise<unknown>((resolve, reject) => {
      const scope = new AsyncResource("cache.call");
      const bound = (): Promise<A> => scope.runInAsyncScope(() => work.run(operation));
      const content = work.content?.() ?? null;
      const step: Step = {
        operation,
        work: bound,
        content,
        resolve,
        reject,
        heldBackCount: 0,
        state: "waiting",
        onEnd: null,
      };
      (place.steps ??= []).push(step);
      operation.context.defer(() => this.endStep(place, step));
      this.advance();
      if (step.state !== "waiting") return;
      if (!operation.waitsForGone && this.isCutOff(operation.key))
        this.reject(place, step, "too many replicas are gone");
      else this.hurryBefore(place);
    }) as Promise<A>;
  }

  noteStepEnd(place: Place): void {
    if (place.runningCount > 0 || place.state !== "admitted") return;
    let index = this.idle.length;
    while (index > 0 && (this.idle[index - 1] as Place).number > place.number) index--;
    this.idle.splice(index, 0, place);
    // This may be part of the node's shutdown, so let that finish first.
    if (place.steps !== null) void Promise.resolve().then(() => this.advance());
  }

  /**
   * Notes whether the call will make another attempt, and returns whether an earlier call forces it to. Once
   * held back, a call must enter the queue again: the earlier call may now be behind it there, and the policy
   * may evaluate its queue more than once.
   */
  holdsBack(place: Place, own: Repeat): boolean {
    const isHeldBack = (place.wasHeldBack ||= this.repeats.holdsBack(place, own));
    if (place.state === "admitted") this.repeats.set(place, isHeldBack ? "surely" : own);
    return isHeldBack;
  }

  private note(place: Place): void {
    place.line = this;
    if ((place.kind & READS) === 0) this.changeCount++;
    if (place.hurry !== null) this.batched.push(place);
  }

  private countWaiting({ kind }: Place, change: number): void {
    this.waitingCount += change;
    if ((kind & (REPEATERS | TOUCH)) !== 0) this.queueableCount += change;
  }

  /** Whether the admitted calls rely on the policy's queue for their order. */
  private isQueued(): boolean {
    return this.host.policy.keepsOrder === true && (this.kinds & ~READS) !== 0 && this.overwrite === null;
  }

  private admit(place: Place): void {
    place.state = "admitted";
    this.admittedCount++;
    this.kinds |= place.kind;
    this.last = place;
  }

  private advance(): void {
    if (this.admittedCount === 0)
      [this.kinds, this.overwrite, this.idle, this.touchTtlMs] = [0, null, [], undefined];
    this.resumeIdle();
    for (let next = this.waiting[0]; next !== undefined; next = this.waiting[0]) {
      if (next.state === "waiting") {
        if (this.admittedCount === 0) {
          if (this.shed(next)) return;
          if (this.beginOverwrite()) return;
        } else if (this.overwrite !== null) return;
        else if (this.isQueued()) {
          if (this.idle.length > 0 || !this.mayQueue(next)) return;
          next.isCombined = (next.kind & READS) !== 0;
        } else if (!this.mayRunBeside(next)) return;
        this.countWaiting(next, -1);
        this.admit(next);
        this.waiting.shift();
        if (next.steps === null) this.idle.push(next);
        else this.start(next);
      } else this.waiting.shift();
    }
  }

  /** Starts the further operations of admitted calls, in their order. */
  private resumeIdle(): void {
    for (let place = this.idle[0]; place !== undefined; place = this.idle[0]) {
      const isIdle = place.state === "admitted" && place.runningCount === 0;
      if (isIdle && place.steps === null) return;
      this.idle.shift();
      if (place.state === "admitted" && place.steps !== null) this.start(place);
    }
  }

  private mayQueue({ kind, steps }: Place): boolean {
    if ((this.kinds & ~mayQueueBehind(kind)) !== 0) return false;
    // A read takes part in the policy's rounds only if it would otherwise hold up a change.
    if ((kind & READS) !== 0 && this.queueableCount === 0) return false;
    // Sets and deletes that only follow each other are cheaper as an `Overwrite`.
    if (kind === PUT && (this.last.kind & REPEATERS) === 0 && this.queueableCount === 0) return false;
    // The keys differ if another node has cleared the namespace in between.
    return steps !== null && steps.at(-1)?.operation.key === this.last.operation?.key;
  }

  private mayRunBeside({ kind, steps }: Place): boolean {
    if ((this.kinds & ~mayRunBeside(kind, this.host.policy)) !== 0) return false;
    if (kind !== TOUCH) return true;
    const ttlMs = steps?.[0]?.content?.ttlMs;
    return ttlMs !== undefined && ((this.kinds & TOUCH) === 0 || ttlMs === this.touchTtlMs);
  }

  private start(place: Place): void {
    const steps = place.steps ?? [];
    place.steps = null;
    if (place.kind === TOUCH) this.touchTtlMs = steps[0]?.content?.ttlMs;
    for (const step of steps) {
      const { operation } = step;
      const isInQueue =
        place.isCombined && place.state === "admitted" && step === steps.at(-1) && this.isQueued();
      if (isInQueue || (place.kind === PUT && this.isQueued() && (this.kinds & REPEATERS) !== 0))
        operation.beforeChange = () => {
          if (this.holdsBack(place, "no")) throw HELD_BACK;
        };
      this.markRunning(place, step);
      this.host.operations.renumber(operation);
      try {
        (isInQueue ? this.readInQueue(step) : step.work()).then(step.resolve, (error: unknown) =>
          error === HELD_BACK ? this.repeat(place, step) : step.reject(error),
        );
      } catch (error) {
        step.reject(error);
      }
    }
  }

  private markRunning(place: Place, step: Step): void {
    step.state = "running";
    place.wasHeldBack = false;
    place.runningCount++;
    place.operation = step.operation;
  }

  private async readInQueue(step: Step): Promise<Found | null> {
    const { operation } = step;
    const update = this.host.policy.update as NonNullable<PolicyNode["update"]>;
    // The read may carry the writes of other calls, but has no effect of its own.
    step.onEnd = () => void (operation.mayHaveHappened = false);
    try {
      return await update<Found | null>(operation, (value, _counter, _leftMs, version, expireAtMs) => {
        if (value === null) return leave(null);
        return leave({ value, source: "remote", version: version && formatVersion(version), expireAtMs });
      });
    } catch (error) {
      throw error instanceof IndeterminateError
        ? notBegunError(operation, "a write before it failed")
        : error;
    }
  }

  private repeat(place: Place, step: Step): void {
    if (step.state !== "running") return;
    if (++step.heldBackCount > HELD_BACK_USUAL && this.isLate(step))
      return this.reject(place, step, OVERLOADED);
    step.state = "waiting";
    place.steps = [step];
    place.runningCount--;
    this.noteStepEnd(place);
  }

  private endStep(place: Place, step: Step): void {
    const { state, operation } = step;
    step.state = "over";
    step.onEnd?.();
    if (state === "running") {
      place.runningCount--;
      return this.noteStepEnd(place);
    }
    const others = place.steps?.filter((other) => other !== step) ?? [];
    place.steps = others.length === 0 ? null : others;
    // Let the error name the replicas for which the earlier call is waiting.
    operation.gather ??= this.last.operation?.gather ?? null;
  }

  private beginOverwrite(): boolean {
    const count = overwrittenCount(this.waiting);
    if (count === 0) return false;
    const places = this.waiting.splice(0, count + 1).filter(({ state }) => state === "waiting");
    const carrier = places.at(-1) as Place;
    const steps = places.map((place) => {
      const step = place.steps?.pop() as Step;
      this.countWaiting(place, -1);
      this.admit(place);
      this.start(place);
      place.isCombined = place !== carrier;
      if (place !== carrier) this.markRunning(place, step);
      return step;
    });
    this.overwrite = new Overwrite(this.host, places, steps);
    carrier.steps = steps.slice(-1);
    this.start(carrier);
    return true;
  }

  /** The carrier has ended. If it certainly wrote nothing, the other calls wait again. */
  private endOverwrite(overwrite: Overwrite<Place>): void {
    const again = overwrite.end();
    for (const [place, step] of again) {
      step.state = place.state = "waiting";
      place.steps = [step];
      place.runningCount--;
      place.isCombined = false;
      this.admittedCount--;
      this.countWaiting(place, 1);
    }
    this.waiting = [...again.map(([place]) => place), ...this.waiting];
  }

  /**
   * Once calls have been waiting for longer than a deadline without a break, rejects those that have used up
   * half of their time. Otherwise each would begin just before its deadline, and none would succeed.
   */
  private shed(place: Place): boolean {
    if (place === this.rejected) return true;
    const step = place.steps?.at(-1);
    if (step === undefined || this.waitingCount === 1) return false;
    const busyMs = this.host.clock.now().monoMs - this.busySinceMs;
    if (busyMs <= step.operation.deadlineMs || !this.isLate(step)) return false;
    this.reject(place, step, OVERLOADED);
    this.rejected = place;
    return true;
  }

  private isLate({ operation }: Step): boolean {
    const { clock } = this.host;
    return deadlineOf(operation, clock) - clock.now().monoMs < operation.deadlineMs / 2;
  }

  private reject(place: Place, step: Step, reason: string): void {
    this.endStep(place, step);
    step.reject(notBegunError(step.operation, reason));
  }

  /** A call must not wait until a large batch gets to its key. */
  private hurryBefore({ number }: Place): void {
    while (this.batched.length > 0 && (this.batched[0] as Place).number < number) {
      const place = this.batched.shift() as Place;
      const { hurry } = place;
      if (typeof hurry === "function") void Promise.resolve().then(hurry);
      else place.hurry = "needed";
    }
  }

  private isCutOff(key: string): boolean {
    const { membership, state, acknowledgedBy } = this.host;
    const { nodes } = state.deref();
    const reachable = membership.ownersOf(key).filter((owner) => nodes.get(owner)?.isSuspected !== true);
    return reachable.length < (acknowledgedBy ?? 0);
  }
}

function notBegunError({ kind, key }: Operation, reason: string): UnavailableError {
  return new UnavailableError(`${kind} of ${keyText(key)} did not end, because ${reason}; try again later`);
}
