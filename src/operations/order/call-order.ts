/**
 * Makes the calls for a key through this node take effect in the order in which they were made.
 *
 * Each call takes a `Ticket`. It validates its arguments and looks up generations at once, but its operations
 * reach the policy only when the key's `Line` admits them. A call that completes synchronously never joins a
 * line, and a line exists only while a key has several calls.
 */
import { BriefMap } from "../../base/brief-map.ts";
import { UnavailableError } from "../../base/errors.ts";
import { keyText } from "../../base/key-names.ts";
import type { Operation } from "../../replication/operation.ts";
import { CallTime } from "../call-time.ts";
import type { OperationHost } from "../host.ts";
import type { GenerationNow } from "../tags.ts";
import { type CallKind, PUT, READS } from "./call-kinds.ts";
import { Invalidations } from "./invalidations.ts";
import { Line, type Place } from "./line.ts";
import { HELD_BACK, type Repeat } from "./repeats.ts";
import type { Step, Work } from "./step.ts";

/**
 * The option that passes a call's ticket to an inner layer, or the tickets of a batch by key. Null exempts a
 * call from the order, which lets the simulator's independent clients reach the policy concurrently.
 */
export const TICKET = Symbol.for("cache-sim.ticket");

export interface WithTicket {
  readonly [TICKET]?: Ticket | null | undefined;
}

export function ticketIn<Given>(
  options: (object & { readonly [TICKET]?: Given | null }) | undefined,
): Given | null | undefined {
  return options?.[TICKET];
}

/** A few namespaces keep their state between calls, which saves allocating it for each call. */
const IDLE_NAMESPACES_MAX = 16;

export class CallOrder {
  readonly host: OperationHost;
  /** The only ticket of a key, or the line of its tickets. The keys have no generation. */
  readonly lines = new BriefMap<string, Ticket | Line>();
  readonly tags = new Invalidations();
  private readonly namespaces = new BriefMap<string, Invalidations>();
  lastNumber = 0;

  constructor(host: OperationHost) {
    this.host = host;
    host.hooks.holds?.("calls that are being ordered", () =>
      [this.lines, this.tags, ...this.namespaces.values()].reduce((sum, { size }) => sum + size, 0),
    );
  }

  /** Returns the ticket that an outer layer has put into the options, or else a new one. */
  ticketFor(key: string, kind: CallKind, options: object | undefined): Ticket | null {
    const given = ticketIn<Ticket>(options);
    return given === undefined ? new Ticket(this, key, kind) : given;
  }

  /** Whether a call may be about to change the key, so that a synchronous read could overtake it. */
  isChanging(key: string): boolean {
    const line = this.lines.size === 0 ? undefined : this.lines.get(key);
    return line !== undefined && (line instanceof Line ? line.changeCount > 0 : (line.kind & READS) === 0);
  }

  isClearing(namespace: string): boolean {
    return this.namespaces.get(namespace)?.hasPending === true;
  }

  /** The caller must enter the result, or run an invalidation in it, and later call `release`. */
  clearsOf(namespace: string): Invalidations {
    let clears = this.namespaces.get(namespace);
    if (clears === undefined) this.namespaces.set(namespace, (clears = new Invalidations()));
    return clears;
  }

  release(namespace: string): void {
    const { namespaces } = this;
    if (namespaces.size > IDLE_NAMESPACES_MAX && namespaces.get(namespace)?.size === 0)
      namespaces.delete(namespace);
  }

  /** Runs a `clear` or `deleteTag` in its place, and gives it the rest of the deadline. */
  invalidate(
    group: Invalidations,
    name: string,
    deadlineMs: number,
    work: (deadlineMs: number) => Promise<void>,
  ): Promise<void> {
    if (!Number.isInteger(deadlineMs) || deadlineMs < 1) return work(deadlineMs);
    const time = this.timeOf(deadlineMs);
    return group.run(this.host.operations, name, Math.floor(deadlineMs / 2), () => work(time.leftMs));
  }

  /** Waits for an invalidation, and returns the rest of the deadline. @throws UnavailableError */
  async after(invalidation: Promise<void>, group: string, deadlineMs: number): Promise<number> {
    const time = this.timeOf(deadlineMs);
    await this.host.operations
      .within(deadlineMs, () => invalidation)
      .catch(() => {
        throw new UnavailableError(
          `an earlier call is still invalidating ${keyText(group)}; try again later`,
        );
      });
    return time.leftMs;
  }

  private timeOf(deadlineMs: number): CallTime<number> {
    const { clock, membership } = this.host;
    return new CallTime({ clock, ownersOf: (key) => membership.ownersOf(key) }, deadlineMs);
  }
}

/** The place of one call among the calls for its key. */
export class Ticket implements Place {
  readonly kind: CallKind;
  number = 0;
  line: Line | null = null;
  state: Place["state"] = "new";
  steps: Step[] | null = null;
  runningCount = 0;
  operation: Operation | null = null;
  isCombined = false;
  repeat: Repeat = "no";
  wasHeldBack = false;
  hurry: Place["hurry"] = null;
  /** True if the call may need further operations, so that its owner ends the ticket. */
  isKept = false;
  private readonly order: CallOrder;
  private readonly key: string;
  private tagEra = -1;
  /** The namespace of the call, and its era among the namespace's clears. */
  private namespace: { readonly name: string; readonly era: number } | null = null;

  constructor(order: CallOrder, key: string, kind: CallKind) {
    this.order = order;
    this.key = key;
    this.kind = kind;
  }

  /** Whether no earlier call of the key is unfinished, so that this one may take a synchronous path. */
  get isFirst(): boolean {
    const { lines } = this.order;
    if (this.state === "new") return lines.size === 0 || !lines.has(this.key);
    return this.line === null || this.line.hasOnly(this);
  }

  /**
   * Returns whether the call may try a synchronous path now. That is a new attempt, so it does not matter any
   * longer that the last one was held back.
   */
  beginAlone(): boolean {
    if (!this.isFirst) return false;
    this.wasHeldBack = false;
    return true;
  }

  /** Whether a read may use a near copy. */
  get mayUseCopy(): boolean {
    return !this.order.isChanging(this.key);
  }

  /** Takes the call's place. Call it before the call first waits for anything. */
  join(hasTags = false): this {
    if (this.state !== "new") return this;
    const { order, key } = this;
    this.number = ++order.lastNumber;
    if (hasTags || this.kind !== PUT) this.tagEra = order.tags.enter();
    const other = order.lines.get(key);
    if (other === undefined) {
      this.state = "admitted";
      order.lines.set(key, this);
      return this;
    }
    const line = other instanceof Line ? other : new Line(order.host, other);
    if (line !== other) order.lines.set(key, line);
    line.add(this);
    return this;
  }

  /** Joins, and holds the place over several operations. */
  keep(): this {
    this.isKept = true;
    return this.join();
  }

  /** Makes later clears of the namespace wait for this call. */
  precedeClears(name: string): void {
    this.namespace = { name, era: this.order.clearsOf(name).enter() };
  }

  /** Calls `work` once the earlier calls allow it. */
  run<A>(operation: Operation, work: Work<A>): Promise<A> {
    const { line } = this;
    if (line !== null && !line.mayRunNow(this)) return line.wait(this, operation, work);
    this.operation = operation;
    this.wasHeldBack = false;
    this.runningCount++;
    operation.context.defer(() => {
      this.runningCount--;
      this.line?.noteStepEnd(this);
    });
    return work.run(operation);
  }

  /**
   * An update calls this instead of changing the value. Returns whether it must leave the value and try
   * again, because it has to look up tags first, or an earlier call has to.
   */
  mustRepeat(hasUnknownTags: boolean): boolean {
    const mustRepeat = this.isHeldBack(hasUnknownTags ? "surely" : "no") || hasUnknownTags;
    if (mustRepeat) this.keep();
    return mustRepeat;
  }

  /**
   * A compare-and-set calls this before it takes effect.
   * @throws HELD_BACK if an earlier call has to try again first. The line then repeats the operation.
   */
  beforeSwap(repeat: Repeat): void {
    if (this.isHeldBack(repeat)) throw HELD_BACK;
  }

  private isHeldBack(own: Repeat): boolean {
    this.repeat = own;
    return this.line?.holdsBack(this, own) === true;
  }

  /** Returns a lookup of generations that sees the `deleteTag` calls before this call. */
  afterDeletedTags(now: GenerationNow): GenerationNow {
    const { order } = this;
    if (!order.tags.hasPending) return now;
    const era = this.tagEra < 0 ? order.tags.era : this.tagEra;
    return async (group, deadlineMs, waitsForGone) => {
      const deletion = order.tags.before(group, era);
      return now(
        group,
        deletion === null ? deadlineMs : await order.after(deletion, group, deadlineMs),
        waitsForGone,
      );
    };
  }

  /** Ends the ticket after an operation, unless it is kept. */
  pass(): void {
    if (!this.isKept) this.end();
  }

  end(): void {
    const { state, order, line, namespace } = this;
    if (state === "ended") return;
    this.state = "ended";
    if (state === "new") return;
    if (line === null || line.remove(this, state)) order.lines.delete(this.key);
    if (this.tagEra >= 0) order.tags.leave(this.tagEra);
    if (namespace === null) return;
    order.clearsOf(namespace.name).leave(namespace.era);
    order.release(namespace.name);
  }
}
