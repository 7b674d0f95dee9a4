/**
 * Limits how many loaders a node runs at a time, so that an empty or unreadable cache does not overload its
 * source.
 *
 * A plain semaphore would deadlock once every slot is held by a loader that waits for another load. So a
 * loader lends its slot to the loads that it waits for, one at a time.
 */
import { LoadShedError } from "../base/errors.ts";
import type { Limits } from "../base/options.ts";
import type { LoadWaits } from "./load-waits.ts";

interface LoaderCall {
  readonly id: object | number;
  readonly loads: Set<number>;
  readonly starts: Map<number, () => void>;
  /** The keys that the loader waits for, once per wait. */
  readonly awaitedKeys: string[];
  /** The slot in which the call runs, or null while it is queued. */
  slot: Slot | null;
}

/**
 * A concurrency slot: the loader call that took it, followed by the nested calls that borrowed it. Only the
 * last call may lend it again.
 */
type Slot = LoaderCall[];

interface Demand {
  callers: number;
  /** The callers that are loaders themselves (nested loads). */
  readonly loaders: LoaderCall[];
  readonly queued: Map<number, (error: Error) => void>;
}

type LoadLimits = Pick<Limits, "loadsMax" | "queuedLoadsMax">;

export class LoadLimiter {
  private readonly limits: LoadLimits;
  private readonly waits: Pick<LoadWaits, "caller">;
  private readonly callsById = new Map<LoaderCall["id"], LoaderCall>();
  private readonly callsByLoad = new Map<number, LoaderCall>();
  private readonly demands = new Map<string, Demand>();
  /** The calls that wait for a slot, in order of arrival. */
  private readonly queue = new Set<LoaderCall>();
  private slotsInUse = 0;

  constructor(limits: LoadLimits, waits: Pick<LoadWaits, "caller">) {
    this.limits = limits;
    this.waits = waits;
  }

  /**
   * Returns null if the load may start now, and otherwise a promise of its turn.
   *
   * @param batch loads with the same batch share one loader call, and so one slot
   * @throws LoadShedError, also through the promise
   */
  acquire(load: number, key: string, batch: object | undefined): Promise<void> | null {
    const id = batch ?? load;
    const call: LoaderCall = this.callsById.get(id) ?? {
      id,
      loads: new Set(),
      starts: new Map(),
      awaitedKeys: [],
      slot: null,
    };
    if (call.slot === null && this.slotsInUse < this.limits.loadsMax) this.start(call, []);
    const turn = call.slot === null ? this.enqueue(call, load, key) : null;
    call.loads.add(load);
    this.callsById.set(id, call);
    this.callsByLoad.set(load, call);
    this.demands.get(key)?.loaders.some((loader) => this.lend(loader, key));
    return turn;
  }

  /** Frees the load's slot or its place in the queue. Does nothing for a load that was shed. */
  release(load: number): void {
    const call = this.callsByLoad.get(load);
    if (call === undefined) return;
    this.callsByLoad.delete(load);
    call.loads.delete(load);
    call.starts.delete(load);
    if (call.loads.size > 0) return;
    this.callsById.delete(call.id);
    this.queue.delete(call);
    const { slot } = call;
    if (slot === null) return;
    slot.splice(slot.indexOf(call), 1);
    const lender = slot.at(-1);
    if (lender !== undefined) {
      lender.awaitedKeys.some((key) => this.lend(lender, key));
      return;
    }
    this.slotsInUse--;
    const [next] = this.queue;
    if (next !== undefined) this.start(next, []);
  }

  /**
   * Registers a caller that waits for the key, and returns a function that unregisters it. Only loads with a
   * caller are queued.
   */
  addCaller(key: string): () => void {
    const demand: Demand = this.demands.get(key) ?? { callers: 0, loaders: [], queued: new Map() };
    this.demands.set(key, demand);
    demand.callers++;
    const outer = this.waits.caller();
    const loader = outer === undefined ? undefined : this.callsByLoad.get(outer);
    if (loader !== undefined) {
      demand.loaders.push(loader);
      loader.awaitedKeys.push(key);
      this.lend(loader, key);
    }
    return () => {
      if (loader !== undefined) {
        demand.loaders.splice(demand.loaders.indexOf(loader), 1);
        loader.awaitedKeys.splice(loader.awaitedKeys.indexOf(key), 1);
      }
      if (--demand.callers > 0) return;
      this.demands.delete(key);
      if (demand.queued.size > 0) this.drop(demand, new LoadShedError(key, "no-callers"));
    };
  }

  rejectQueued(error: Error): void {
    for (const demand of this.demands.values()) this.drop(demand, error);
  }

  /** The total number of entries in the limiter's tables, which is 0 when no load is running. */
  size(): number {
    return (
      this.callsById.size + this.callsByLoad.size + this.demands.size + this.queue.size + this.slotsInUse
    );
  }

  private start(call: LoaderCall, slot: Slot): void {
    if (slot.length === 0) this.slotsInUse++;
    slot.push(call);
    call.slot = slot;
    this.queue.delete(call);
    for (const startLoad of call.starts.values()) startLoad();
    call.starts.clear();
  }

  /**
   * Starts the key's queued load in the slot of `lender`, a loader that waits for it. Does nothing if the
   * slot is already lent.
   */
  private lend(lender: LoaderCall, key: string): boolean {
    const [load] = this.demands.get(key)?.queued.keys() ?? [];
    const borrower = load === undefined ? undefined : this.callsByLoad.get(load);
    if (borrower === undefined || lender.slot?.at(-1) !== lender) return false;
    this.start(borrower, lender.slot);
    return true;
  }

  private enqueue(call: LoaderCall, load: number, key: string): Promise<void> {
    const demand = this.demands.get(key);
    if (demand === undefined) throw new LoadShedError(key, "no-callers");
    // A load that another loader waits for is queued even if the queue is full, because rejecting it would
    // waste that loader's work.
    if (
      this.queue.size >= this.limits.queuedLoadsMax &&
      !this.queue.has(call) &&
      demand.loaders.length === 0
    ) {
      throw new LoadShedError(key, "queue-full");
    }
    this.queue.add(call);
    return new Promise((resolve, reject) => {
      demand.queued.set(load, reject);
      call.starts.set(load, () => {
        demand.queued.delete(load);
        resolve();
      });
    });
  }

  private drop({ queued }: Demand, error: Error): void {
    for (const [load, reject] of queued) {
      this.release(load);
      reject(error);
    }
    queued.clear();
  }
}
