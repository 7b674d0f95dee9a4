/**
 * The calls that wait for replies, by request number. Numbers are sequential and most calls are short, so a
 * ring of slots gives O(1) without allocation. A `Map` with heavy churn would leave old tables behind that
 * keep their entries alive.
 *
 * Some calls wait for hours, for a machine that is down. Once the ring has reached its maximum size, such
 * calls move to a map, or the ring would have to grow by a slot for every later request.
 */
import { SIZES } from "../../base/sizes.ts";

const SLOTS_FIRST = 16;

/** The initial contents of each `PendingCalls`. Copying these arrays is far cheaper than filling new ones. */
const NO_CALLS: readonly undefined[] = Array.from({ length: SLOTS_FIRST }, () => undefined);
const NO_REQUESTS: readonly number[] = Array.from({ length: SLOTS_FIRST }, () => -1);

export class PendingCalls<Call> {
  private calls: (Call | undefined)[] = NO_CALLS.slice();
  /** The number of the call in each slot. */
  private requests: number[] = NO_REQUESTS.slice();
  /** Old calls whose slots were needed for newer ones. */
  private readonly old = new Map<number, Call>();
  private readonly slotsMax: number;
  private slotsUsed = 0;

  constructor(slotsMax: number = SIZES.callSlots) {
    this.slotsMax = slotsMax;
  }

  get slots(): number {
    return this.calls.length;
  }

  /** How many calls are waiting. O(1). */
  get size(): number {
    return this.slotsUsed + this.old.size;
  }

  set(request: number, call: Call): void {
    // Remove any earlier call with the same request number from the overflow map, since the new call replaces
    // it.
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

  /** Doubles the ring. Calls in different slots cannot collide afterwards. */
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
