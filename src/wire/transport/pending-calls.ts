/**
 * What waits for replies, by request number. Numbers are given out in order and most are forgotten soon, so a ring of slots
 * serves: O(1), and nothing is allocated for a call. (A `Map` that is filled and emptied all the time leaves old
 * tables behind, and each keeps what it held from being collected for a while.)
 *
 * Some calls wait for hours, for a machine that is gone. Once the ring has so many slots that only they can be in the way,
 * they go to a map: otherwise the ring would have to grow by a slot for each request that was made since.
 */
import { SIZES } from "../../base/sizes.ts";

export interface PendingCalls<Call> {
  /** How many slots the ring has. */
  readonly slots: number;
  /** How many calls are waiting. O(1). */
  readonly size: number;
  set(request: number, call: Call): void;
  get(request: number): Call | undefined;
  delete(request: number): void;
  /** Those waiting now; changes made meanwhile are not seen. */
  all(): Call[];
  /** How many are waiting whose numbers are not above that, of those that count. */
  countUpTo(request: number, counts?: (call: Call) => boolean): number;
  clear(): void;
}

const SLOTS_FIRST = 16;

export function createPendingCalls<Call>(slotsMax: number = SIZES.callSlots): PendingCalls<Call> {
  return new CallRing<Call>(slotsMax);
}

/** Copied for each ring: that is far cheaper than filling one. */
const NO_CALLS: readonly undefined[] = Array.from({ length: SLOTS_FIRST }, () => undefined);
const NO_REQUESTS: readonly number[] = Array.from({ length: SLOTS_FIRST }, () => -1);

class CallRing<Call> implements PendingCalls<Call> {
  private calls: (Call | undefined)[] = NO_CALLS.slice();
  /** The number of the call in each slot. */
  private requests: number[] = NO_REQUESTS.slice();
  /** Those that had to make room. */
  private readonly old = new Map<number, Call>();
  private readonly slotsMax: number;
  private slotsUsed = 0;

  constructor(slotsMax: number) {
    this.slotsMax = slotsMax;
  }

  get slots(): number {
    return this.calls.length;
  }

  get size(): number {
    return this.slotsUsed + this.old.size;
  }

  set(request: number, call: Call): void {
    // Somebody else may wait for the same replies from now on.
    if (this.old.size > 0) this.old.delete(request);
    let slot = this.slotOf(request);
    while (this.isTaken(slot, request) && this.calls.length < this.slotsMax) {
      this.grow();
      slot = this.slotOf(request);
    }
    if (this.isTaken(slot, request)) this.old.set(this.requests[slot] as number, this.calls[slot] as Call);
    if (this.calls[slot] === undefined) this.slotsUsed++;
    this.requests[slot] = request;
    this.calls[slot] = call;
  }

  get(request: number): Call | undefined {
    const slot = this.slotOf(request);
    return this.requests[slot] === request ? this.calls[slot] : this.old.get(request);
  }

  delete(request: number): void {
    const slot = this.slotOf(request);
    if (this.requests[slot] !== request) this.old.delete(request);
    else if (this.calls[slot] !== undefined) {
      this.calls[slot] = undefined;
      this.slotsUsed--;
    }
  }

  all(): Call[] {
    return [...this.old.values(), ...this.calls.filter((call) => call !== undefined)];
  }

  countUpTo(request: number, counts: (call: Call) => boolean = () => true): number {
    let count = 0;
    for (let slot = 0; slot < this.calls.length; slot++) {
      const call = this.calls[slot];
      if (call !== undefined && (this.requests[slot] as number) <= request && counts(call)) count++;
    }
    for (const [own, call] of this.old) if (own <= request && counts(call)) count++;
    return count;
  }

  clear(): void {
    this.calls.fill(undefined);
    this.slotsUsed = 0;
    this.old.clear();
  }

  private slotOf(request: number): number {
    return request & (this.calls.length - 1);
  }

  private isTaken(slot: number, request: number): boolean {
    return this.calls[slot] !== undefined && this.requests[slot] !== request;
  }

  /** Doubles. Those in different slots stay apart. */
  private grow(): void {
    const { calls, requests } = this;
    this.calls = calls.concat(calls).fill(undefined);
    this.requests = requests.concat(requests).fill(-1);
    this.slotsUsed = 0;
    for (const [slot, call] of calls.entries()) {
      if (call !== undefined) this.set(requests[slot] as number, call);
    }
  }
}
