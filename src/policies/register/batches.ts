/**
 * Changes that wait for the same key on the same node form a batch, and share its rounds of consensus. So a
 * key takes many changes per round trip, in the order in which they arrived.
 *
 * To the replicas, a round is a single change (see `combine.ts`), which the policy applies at most once. Each
 * attempt may combine other changes, and the policy returns the steps of the attempt that took effect.
 *
 * The requests of a round belong to one of the operations, its carrier, and end with it. The carrier is the
 * operation with the latest deadline, so that a hurried call does not make the others fail.
 */
// oxlint-disable-next-line no-restricted-imports -- Only the stored context is used, which is deterministic.
import { AsyncResource } from "node:async_hooks";
import type { Clock } from "@phyxius/clock";
import { CacheError, IndeterminateError, StoreFullError } from "../../base/errors.ts";
import { keyText } from "../../base/key-names.ts";
import type { CacheRecord } from "../../base/record.ts";
import { type Labels, labelsOf } from "../../base/request-context.ts";
import type { Version } from "../../base/version.ts";
import { deadlineOf, type Operation } from "../../replication/operation.ts";
import type { Change, Decide } from "./changes.ts";
import { bytesWritten, changesPerRound, combine, type QueuedChange, type Step, writes } from "./combine.ts";
import type { Turns } from "../../replication/key-locks.ts";

export interface Decided<Result> {
  readonly result: Result;
  /** The version of the written value. Null if nothing was written. */
  readonly version: Version | null;
}

/**
 * Decides a change while the key's turn is held.
 * @param isBlind true if `decide` ignores the current record, and always writes
 */
export type RunRound = <Result>(
  carrier: Operation,
  decide: Decide<Result>,
  isBlind: boolean,
) => Promise<Decided<Result>>;

export interface Batches {
  /** Resolves when the change is decided. */
  readonly change: <Result>(operation: Operation, decide: Decide<Result>) => Promise<Result>;
  /** An unconditional write. @param next returns the content, and is called when the write is applied */
  readonly put: (
    operation: Operation,
    next: () => Pick<CacheRecord, "value" | "expireAtMs">,
  ) => Promise<void>;
}

interface BatchParts {
  readonly clock: Clock;
  readonly turns: Turns;
  readonly run: RunRound;
}

interface Member extends QueuedChange {
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: unknown) => void;
  /** The last round in which an attempt included a write of this change. */
  wroteIn: Round | null;
}

interface Round {
  readonly carrier: Member;
  readonly ownLabels: Labels;
  /** How many members were waiting when the round began. */
  readonly earlyCount: number;
  /** The steps of the latest attempt. */
  steps: readonly Step<Member>[];
}

export function createBatches(parts: BatchParts): Batches {
  const { turns } = parts;

  function submit<Result>(operation: Operation, own: Decide<Result>, isBlind: boolean): Promise<Result> {
    const { key } = operation;
    const last = turns.lastOf(key);
    const decide = last === undefined || operation.kind !== "update" ? own : inCallersContext(own);
    return new Promise<unknown>((resolve, reject) => {
      const isOpen = last instanceof Batch && !last.isEmpty();
      const batch = isOpen ? last : new Batch(parts, key);
      batch.add({
        operation,
        decide,
        isBlind,
        isOver: false,
        tooLarge: null,
        resolve,
        reject,
        wroteIn: null,
      });
      if (isOpen) return;
      if (turns.takeIfFree(key, batch)) batch.begin();
      else turns.wait(key, batch, () => batch.beginSoon());
    }) as Promise<Result>;
  }

  return {
    change: (operation, decide) => submit(operation, decide, false),
    put: (operation, next) => submit(operation, () => ({ next: next(), result: undefined }), true),
  };
}

/** An update calls the user's function, which must not see the `AsyncLocalStorage` of another request. */
function inCallersContext<Result>(decide: Decide<Result>): Decide<Result> {
  const scope = new AsyncResource("cache.update");
  return (held, version) => scope.runInAsyncScope(decide, null, held, version);
}

class Batch {
  private readonly parts: BatchParts;
  private readonly key: string;
  private members: Member[] = [];
  private round: Round | null = null;
  /** The length of the value that the last round found. */
  private characters = 0;

  constructor(parts: BatchParts, key: string) {
    this.parts = parts;
    this.key = key;
  }

  /** An empty batch has given up its turn, and takes no more changes. */
  isEmpty(): boolean {
    return this.members.length === 0;
  }

  add(member: Member): void {
    const { operation } = member;
    this.parts.turns.requireTime(operation, this.members.length / changesPerRound(this.characters));
    this.members.push(member);
    // A cancelled operation never resumes from its await, so a round that it carries is ended here.
    operation.context.defer(() => {
      if (member.isOver) return;
      member.isOver = true;
      const { round } = this;
      if (round?.carrier === member) this.fail(round, null);
      // The round keeps this member's write, and may send it later even if it has sent nothing yet.
      else operation.mayHaveHappened = round !== null && member.wroteIn === round;
    });
  }

  /** The turn may come from an operation's cleanup, as when the node stops, so let that finish first. */
  beginSoon(): void {
    void Promise.resolve().then(() => this.begin());
  }

  begin(): void {
    const first = this.members.find(({ isOver }) => !isOver);
    if (first === undefined) return this.endRound();
    let carrier = first;
    for (const member of this.members)
      if (!member.isOver && member.operation.untilMonoMs > carrier.operation.untilMonoMs) carrier = member;
    const { operation } = carrier;
    const round: Round = { carrier, ownLabels: operation.labels, earlyCount: this.members.length, steps: [] };
    this.round = round;
    const isBlind = first.isBlind && first.tooLarge === null && first.operation.beforeChange === undefined;
    this.parts
      .run(operation, (held, version) => this.attempt(round, held, version), isBlind)
      .then(
        (decided) => this.succeed(round, decided),
        (error: unknown) => this.fail(round, error),
      );
  }

  private attempt(round: Round, held: CacheRecord | null, version: Version): Change<Step<Member>[]> {
    if (this.round !== round) return { next: null, result: [] };
    if (held !== null) this.characters = held.value?.length ?? 0;
    const change = combine(this.membersFor(round), round.earlyCount, held, version);
    const { operation } = round.carrier;
    round.steps = change.result;
    for (const step of round.steps) if (writes(step)) step.queued.wroteIn = round;
    operation.labels = round.ownLabels;
    operation.labels = labelsOf(round.steps.map(({ queued }) => queued.operation));
    return change;
  }

  /**
   * Changes that arrived during the round join it, unless its carrier is about to time out, which would leave
   * their outcome unknown.
   */
  private membersFor({ carrier, earlyCount }: Round): readonly Member[] {
    const { members } = this;
    if (members.length === 1) return [carrier];
    const { clock } = this.parts;
    const { monoMs } = clock.now();
    const leftMs = ({ operation }: Member): number => deadlineOf(operation, clock) - monoMs;
    const leftMsMax = 2 * leftMs(carrier);
    const end = members.findIndex((member, place) => place >= earlyCount && leftMs(member) > leftMsMax);
    return members.slice(0, end < 0 ? members.length : end);
  }

  private succeed(round: Round, { result: steps, version }: Decided<Step<Member>[]>): void {
    if (this.round !== round) return;
    round.carrier.operation.mayHaveHappened = false;
    for (const step of steps) {
      const { queued, change, error } = step;
      if (queued.isOver) continue;
      queued.isOver = true;
      queued.operation.mayHaveHappened = writes(step);
      if (change === null) queued.reject(error);
      else if (version !== null && change.resultAt !== undefined && step === steps.at(-1))
        queued.resolve(change.resultAt(version));
      else queued.resolve(change.result);
    }
    this.endRound();
  }

  /**
   * Fails the changes that may have been written. The others try again in the next round.
   * @param error null if the carrier was cancelled
   */
  private fail(round: Round, error: unknown): void {
    if (this.round !== round) return;
    const { carrier, steps } = round;
    const last = steps.at(-1);
    if (error instanceof StoreFullError && !carrier.operation.mayHaveHappened && last && writes(last)) {
      this.leaveOut(steps, { bytes: bytesWritten(last), error });
    } else {
      const shared = error instanceof CacheError ? error : unconfirmedError(this.key);
      for (const member of this.members) {
        if (member === carrier || member.isOver || !mayHaveWritten(member, round)) continue;
        member.operation.mayHaveHappened = true;
        reject(member, shared);
      }
      if (!carrier.isOver) reject(carrier, error);
    }
    this.endRound();
  }

  /** Rejects the first write that is too large, which was not sent. Smaller values may still fit. */
  private leaveOut(steps: readonly Step<Member>[], tooLarge: NonNullable<Member["tooLarge"]>): void {
    for (const { queued } of steps) queued.tooLarge = tooLarge;
    const first = steps.find((step) => bytesWritten(step) >= tooLarge.bytes) as Step<Member>;
    reject(first.queued, tooLarge.error);
  }

  private endRound(): void {
    const { round, parts, key } = this;
    if (round !== null) round.carrier.operation.labels = round.ownLabels;
    this.round = null;
    this.members = this.members.filter(({ isOver }) => !isOver);
    if (this.isEmpty()) parts.turns.pass(key);
    else parts.turns.again(key, () => this.beginSoon());
  }
}

function reject(member: Member, error: unknown): void {
  member.isOver = true;
  member.reject(error);
}

function mayHaveWritten({ wroteIn }: Member, round: Round | null): boolean {
  return round !== null && wroteIn === round && round.carrier.operation.mayHaveHappened;
}

function unconfirmedError(key: string): IndeterminateError {
  return new IndeterminateError(
    `${keyText(key)} was to be written together with what others wrote at the same time, and that was not confirmed; it may have ` +
      "happened, so read before you rely on it",
    null,
  );
}
