/**
 * Turns this node's operations into commands for the leader.
 *
 * A function cannot be sent, so a change that depends on the value is computed here, and the leader appends
 * it only if the key is unchanged (optimistic concurrency control). A replica bases its first attempt on its
 * own record.
 */
import { IndeterminateError } from "../../base/errors.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { Version } from "../../base/version.ts";
import type { Operation } from "../../replication/operation.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { unknownOutcomeError } from "../register/unknown-outcome.ts";
import { noCapacityError, requireFit } from "../capacity.ts";
import type { Change, Decide } from "../register/changes.ts";
import { type Batches, createBatches, type Decided } from "../register/batches.ts";
import { createTurns, type Turns } from "../../replication/key-locks.ts";
import { baseOf, type Command, type Result } from "./commands.ts";
import { diskFullError } from "./full-disks.ts";
import type { Request } from "./group.ts";
import type { Groups } from "./groups.ts";
import { sequenceAfter } from "./sessions.ts";
import { runTransactions, type TransactionHost } from "./transactions.ts";
import type { PolicyTransactions } from "../transaction.ts";
import { isExpiredOrEvicted } from "../bury.ts";

export class Client implements TransactionHost {
  readonly kit: PolicyKit;
  readonly groups: Groups;
  /**
   * A queue of operations for each key. Duplicate detection (`sessions.ts`) requires that a node makes one
   * write of a key at a time.
   */
  readonly turns: Turns;
  readonly transactions: PolicyTransactions;
  /** Combines the changes of clients that wait for the same key. */
  readonly batches: Batches;
  private lastId = 0;
  private lastSequence = 0;

  constructor(kit: PolicyKit, groups: Groups) {
    this.kit = kit;
    this.groups = groups;
    this.turns = createTurns(kit.clock, kit.hooks);
    this.batches = createBatches({
      clock: kit.clock,
      turns: this.turns,
      run: (carrier, decide, isBlind) =>
        isBlind ? this.writeBlindly(carrier, decide) : this.changeInTurn(carrier, decide),
    });
    this.transactions = {
      areAtomic: () => groups.supportTransactions(),
      run: (operation, transactions) => runTransactions(this, operation, transactions),
    };
  }

  /** An unconditional write, for `set` and `delete`. Resolves when it has committed. */
  put(operation: Operation, next: Parameters<Batches["put"]>[1]): Promise<void> {
    if (!this.turns.isFree(operation.key) || operation.beforeChange !== undefined)
      return this.batches.put(operation, next);
    void this.turns.take(operation);
    return this.write(operation, { next: next(), result: undefined }, null).then(this.beforeAcknowledge);
  }

  /**
   * @param toOutcome gets the committed record, and must be synchronous. If the record has a value, that
   * value is live.
   */
  async read<Outcome>(
    operation: Operation,
    toOutcome: (record: CacheRecord | null) => Outcome,
  ): Promise<Outcome> {
    const result = await this.submit(operation, this.commandOf("read", operation));
    operation.forgotten = result.forgotten ?? 0;
    let { record } = result;
    while (record !== null && isExpiredOrEvicted(this.kit, record)) {
      const expiry = await this.expire(operation, record);
      if (expiry.outcome === "written") return toOutcome({ ...record, value: null });
      this.release(operation.key, operation);
      ({ record } = expiry);
    }
    return toOutcome(record);
  }

  /** Makes a change in a turn of its own, for loads and expiries, which cannot share a round. */
  async change<Outcome>(operation: Operation, decide: Decide<Outcome>): Promise<Outcome> {
    const turn = this.turns.take(operation);
    if (turn !== null) await turn;
    return (await this.changeInTurn(operation, decide)).result;
  }

  /**
   * A read-modify-write, which is retried until no other write intervenes. The version passed to `decide` is
   * not the one that the write gets. For an `update`, it is still above the versions of all earlier writes.
   */
  private async changeInTurn<Outcome>(
    operation: Operation,
    decide: Decide<Outcome>,
  ): Promise<Decided<Outcome>> {
    const { store } = this.kit;
    const guess = this.guessFromLocalRecord(operation);
    let latest = guess ?? (await this.submit(operation, this.commandOf("reserve", operation)));
    for (;;) {
      const { record, counter } = latest;
      const change = decide(record, this.versionAt(counter + 1));
      const { next, result } = change;
      if (latest === guess && (next === null || !store.fits({ key: operation.key, value: next.value }))) {
        // The result is based on this node's local record, which may be stale. Only a write would make the
        // leader verify it, and nothing is written here. So fetch the leader's record and decide again.
        latest = await this.submit(operation, this.commandOf("reserve", operation));
      } else if (next !== null) {
        requireFit(store, operation, next.value);
        latest = await this.write(operation, change, baseOf(record));
      } else if (isExpiredOrEvicted(this.kit, record)) latest = await this.expire(operation, record);
      else {
        this.release(operation.key, operation);
        return { result, version: null };
      }
      if (latest.outcome !== "written") continue;
      this.beforeAcknowledge();
      return { result, version: next === null ? null : this.versionAt(latest.counter) };
    }
  }

  /** Ends this node's reservation of the key. See `reservations.ts`. */
  release(key: string, { startedMs }: Operation): void {
    this.groups.of(key).notify(this.nextId(), this.commandOf("release", { key, startedMs }));
  }

  localRecord(key: string): CacheRecord | null {
    const log = this.groups.of(key).replica?.leader?.log;
    return log === undefined ? (this.kit.store.get(key) ?? null) : log.latest(key);
  }

  nextId(): number {
    return ++this.lastId;
  }

  nextSequence(operation: number): number {
    return (this.lastSequence = sequenceAfter(this.lastSequence, operation));
  }

  private async writeBlindly<Outcome>(
    operation: Operation,
    decide: Decide<Outcome>,
  ): Promise<Decided<Outcome>> {
    const change = decide(null, this.versionAt(0));
    const { counter } = await this.write(operation, change, null);
    this.beforeAcknowledge();
    return { result: change.result, version: this.versionAt(counter) };
  }

  /** The sequence number lets a leader recognize a retry of this write. See `sessions.ts`. */
  private write(operation: Operation, change: Change<unknown>, base: string | null): Promise<Result> {
    const { self: node, incarnation, hooks } = this.kit;
    const { next, isTouch, keepsEnd = false } = change;
    const { value, expireAtMs, operation: number = operation.number } = next as NonNullable<typeof next>;
    const kind = isTouch === true ? "touch" : "write";
    const sequence = this.nextSequence(number);
    hooks.crashpoint("before-store");
    return this.submit(operation, {
      kind,
      key: operation.key,
      value,
      expireAtMs,
      operation: number,
      node,
      incarnation,
      sequence,
      base,
      keepsEnd,
    });
  }

  private submit(operation: Operation, command: Command): Promise<Result> {
    return new Promise((resolve, reject) => {
      const id = this.nextId();
      const { key, loadedIn: epoch } = operation;
      let isPending = true;
      function done(result: Result, { termCount }: Request): void {
        isPending = false;
        if (result.outcome === "disk-full") return reject(diskFullError(command));
        if (result.outcome === "unknown") return reject(unknownOutcomeError(operation));
        if (result.outcome === "full" && termCount > 1) {
          const message = `${noCapacityError(operation).message}. An earlier leader may have kept the write`;
          return reject(new IndeterminateError(message, null));
        }
        if (result.outcome !== "written") operation.mayHaveHappened = false;
        if (result.outcome === "full") reject(noCapacityError(operation));
        else resolve(result);
      }
      const setBackMs = command.value === null ? 0 : this.kit.ttl.setBackMs();
      this.groups.of(key).submit({
        id,
        operation,
        command,
        done,
        setBackMs,
        epoch,
        termCount: 0,
        lastTerm: 0,
        beganMs: 0,
        sentMs: 0,
      });
      operation.context.defer(() => void (isPending && this.groups.of(key).requests.delete(id)));
    });
  }

  /**
   * Commits the deletion of an expired or evicted value, so that no node uses the value after this one has
   * reported a miss.
   */
  private expire(operation: Operation, record: CacheRecord | null): Promise<Result> {
    this.kit.hooks.sometimes("expired-read");
    return this.submit(operation, this.commandOf("expire", operation, baseOf(record)));
  }

  private guessFromLocalRecord({ key, kind }: Operation): Result | null {
    if (!this.kit.membership.mayHold(key)) return null;
    const record = this.localRecord(key);
    // Do not guess for an update of a key without a local record. The update may take a lock, whose fencing
    // token must exceed the version counters of garbage-collected records, and only a confirmed leader knows
    // such a counter.
    if (record === null && kind === "update") return null;
    return { outcome: "holds", record, counter: record?.version.counter ?? 0 };
  }

  private commandOf(
    kind: Command["kind"],
    { key, startedMs }: Pick<Operation, "key" | "startedMs">,
    base: string | null = null,
  ): Command {
    const { self: node, incarnation } = this.kit;
    return {
      kind,
      key,
      value: null,
      expireAtMs: startedMs,
      operation: 0,
      node,
      incarnation,
      sequence: 0,
      base,
      keepsEnd: false,
    };
  }

  private versionAt(counter: number): Version {
    return { counter, node: this.kit.self, incarnation: this.kit.incarnation };
  }

  private readonly beforeAcknowledge = (): void => this.kit.hooks.crashpoint("before-acknowledge");
}
