/**
 * Turns operations into commands. A function cannot travel, so a change that depends on the value is computed here, and the leader
 * appends it only if the key is still as it was. A replica first tries that with its own record.
 */
import { IndeterminateError } from "../../base/errors.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { Version } from "../../base/version.ts";
import type { Operation } from "../../replication/operation.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { lostSight } from "../register/lost-sight.ts";
import { noRoomError, requireFit } from "../capacity.ts";
import type { Change, Decide } from "../register/changes.ts";
import { createPuts, type Put } from "../register/puts.ts";
import { createTurns } from "../register/turns.ts";
import { baseOf, type Command, type Result } from "./commands.ts";
import { diskFullError } from "./full-disks.ts";
import type { Request } from "./group.ts";
import type { Groups } from "./groups.ts";
import { sequenceAfter } from "./sessions.ts";
import { runTransactions, type TransactionHost } from "./transactions.ts";
import type { PolicyTransactions } from "../transaction.ts";

export interface Changed<Outcome> {
  readonly result: Outcome;
  /** Null if nothing was written. */
  readonly version: Version | null;
}

export interface Client {
  /** @param see gets the committed record, and must not wait. Its value, if it has one, is live. */
  readonly read: <Outcome>(
    operation: Operation,
    see: (record: CacheRecord | null) => Outcome,
  ) => Promise<Outcome>;
  readonly put: Put;
  /** The counter that `decide` gets is not that of the write, but for an `update` it is above those of all earlier writes. */
  readonly change: <Outcome>(operation: Operation, decide: Decide<Outcome>) => Promise<Changed<Outcome>>;
  readonly transactions: PolicyTransactions;
}

export function createClient(kit: PolicyKit, groups: Groups): Client {
  const { self: node, incarnation, hooks, store, ttl, membership } = kit;
  const turns = createTurns(hooks);
  const versionAt = (counter: number): Version => ({ counter, node, incarnation });
  let lastId = 0;
  let lastSequence = 0;
  const nextId = (): number => ++lastId;
  const nextSequence = (operation: number): number => (lastSequence = sequenceAfter(lastSequence, operation));
  const host: TransactionHost = { kit, groups, turns, nextId, nextSequence, held, release };

  /** Whether the value has expired or was evicted here, while other nodes may still serve it. */
  function isOver(record: CacheRecord | null): boolean {
    if (record === null) return false;
    return record.value === null ? store.isStub(record) : !ttl.isServable(record, ttl.nowMs());
  }

  function plain(
    kind: Command["kind"],
    { key, startedMs }: Pick<Operation, "key" | "startedMs">,
    base: string | null = null,
  ): Command {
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

  function submit(operation: Operation, command: Command): Promise<Result> {
    return new Promise((resolve, reject) => {
      const id = nextId();
      const { key, loadedIn: epoch } = operation;
      let isOpen = true;
      function done(result: Result, { terms }: Request): void {
        isOpen = false;
        if (result.outcome === "disk-full") return reject(diskFullError(command));
        if (result.outcome === "unknown") return reject(lostSight(operation));
        if (result.outcome === "full" && terms > 1) {
          return reject(
            new IndeterminateError(
              `${noRoomError(operation).message}. An earlier leader may have kept the write`,
              null,
            ),
          );
        }
        if (result.outcome !== "written") operation.mayHaveHappened = false;
        if (result.outcome === "full") reject(noRoomError(operation));
        else resolve(result);
      }
      const setBackMs = command.value === null ? 0 : ttl.setBackMs();
      groups.of(key).submit({
        id,
        operation,
        command,
        done,
        setBackMs,
        epoch,
        terms: 0,
        term: 0,
        beganMs: 0,
        sentMs: 0,
      });
      operation.context.defer(() => void (isOpen && groups.of(key).requests.delete(id)));
    });
  }

  function write(
    operation: Operation,
    { next, isTouch, keepsEnd = false }: Change<unknown>,
    base: string | null,
  ): Promise<Result> {
    const { value, expireAtMs, operation: number = operation.number } = next as NonNullable<typeof next>;
    const kind = isTouch === true ? "touch" : "write";
    const sequence = nextSequence(number);
    hooks.crashpoint("before-store");
    return submit(operation, {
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

  /** Otherwise a node whose clock is behind, or that has not evicted the value, could still build on a value after this one has found nothing. */
  function expire(operation: Operation, record: CacheRecord | null): Promise<Result> {
    hooks.sometimes("expired-read");
    return submit(operation, plain("expire", operation, baseOf(record)));
  }

  function release(key: string, { startedMs }: Operation): void {
    groups.of(key).notify(nextId(), plain("release", { key, startedMs }));
  }

  function held(key: string): CacheRecord | null {
    const log = groups.of(key).replica?.leader?.log;
    return log === undefined ? (store.get(key) ?? null) : log.latest(key);
  }

  function guess({ key, kind }: Operation): Result | null {
    if (!membership.mayHold(key)) return null;
    const record = held(key);
    // Only a confirmed leader knows a counter above that of a forgotten record. Locks need that.
    if (record === null && kind === "update") return null;
    return { outcome: "holds", record, counter: record?.version.counter ?? 0 };
  }

  function acknowledge(): void {
    hooks.crashpoint("before-acknowledge");
  }

  async function overwrite(operation: Operation, decide: Decide<void>): Promise<void> {
    const turn = turns.take(operation);
    if (turn !== null) await turn;
    await write(operation, decide(null, versionAt(0)), null);
    acknowledge();
  }

  const putTogether = createPuts({ change: overwrite }, hooks);

  return {
    transactions: {
      areAtomic: () => groups.takeTransactions(),
      run: (operation, transactions) => runTransactions(host, operation, transactions),
    },

    async read(operation, see) {
      const result = await submit(operation, plain("read", operation));
      operation.forgotten = result.forgotten ?? 0;
      let { record } = result;
      while (record !== null && isOver(record)) {
        const found = await expire(operation, record);
        if (found.outcome === "written") return see({ ...record, value: null });
        release(operation.key, operation);
        ({ record } = found);
      }
      return see(record);
    },

    put(operation, next) {
      if (!turns.isFree(operation.key)) return putTogether(operation, next);
      void turns.take(operation);
      return write(operation, { next: next(), result: undefined }, null).then(acknowledge);
    },

    async change(operation, decide) {
      const turn = turns.take(operation);
      if (turn !== null) await turn;
      const guessed = guess(operation);
      let found = guessed ?? (await submit(operation, plain("reserve", operation)));
      for (;;) {
        const { record, counter } = found;
        const change = decide(record, versionAt(counter + 1));
        const { next, result } = change;
        if (found === guessed && (next === null || !store.fits({ key: operation.key, value: next.value }))) {
          found = await submit(operation, plain("reserve", operation));
        } else if (next !== null) {
          requireFit(store, operation, next.value);
          found = await write(operation, change, baseOf(record));
        } else if (isOver(record)) found = await expire(operation, record);
        else {
          release(operation.key, operation);
          return { result, version: null };
        }
        if (found.outcome !== "written") continue;
        acknowledge();
        return { result, version: next === null ? null : versionAt(found.counter) };
      }
    },
  };
}
