/**
 * A leader's appends: what arrives in one turn of the event loop is one batch, several batches are in flight, and they commit in order.
 * An empty batch is the heartbeat that confirms the leadership for reads.
 */
import type { CacheRecord } from "../../base/record.ts";
import { BATCH_CHARACTERS, charactersOf } from "./commands.ts";
import { type Answer, type Body, type GroupKit, Round } from "./round.ts";

export interface AppendsOwner {
  readonly header: () => Body;
  /** Calls back if this node has stored them. */
  readonly keep: (records: readonly CacheRecord[], done: () => void) => void;
  readonly onAnswer: (from: string, answer: Answer) => void;
  readonly onCommit: (records: readonly CacheRecord[], round: Round) => void;
}

interface Batch {
  readonly records: CacheRecord[];
  readonly waiting: (() => void)[];
  readonly beganMs: number;
  characters: number;
}

export class Appends {
  private readonly group: GroupKit;
  private readonly owner: AppendsOwner;
  private readonly unsent: Batch[] = [];
  private readonly sent: { readonly batch: Batch; readonly round: Round }[] = [];
  /** Stays open until the next commit or tick, so that slower followers are heard too. */
  private committed: Round | null = null;
  private isScheduled = false;
  private isClosed = false;

  constructor(group: GroupKit, owner: AppendsOwner) {
    this.group = group;
    this.owner = owner;
  }

  /** Calls back when a batch that is sent after this call has committed, and all before it. */
  add(record: CacheRecord | null, done: () => void): void {
    let batch = this.unsent.at(-1);
    if (batch === undefined || batch.characters >= BATCH_CHARACTERS) {
      batch = { records: [], waiting: [], beganMs: this.group.kit.clock.now().monoMs, characters: 0 };
      this.unsent.push(batch);
      this.schedule();
    }
    batch.waiting.push(done);
    if (record === null) return;
    batch.records.push(record);
    batch.characters += charactersOf(record);
  }

  /** When the oldest uncommitted batch began; Infinity for none. */
  oldestMs(): number {
    return (this.sent[0]?.batch ?? this.unsent[0])?.beganMs ?? Infinity;
  }

  tick(nowMs: number): void {
    this.committed?.close();
    this.committed = null;
    for (const { round } of this.sent) round.tick(nowMs);
  }

  close(): void {
    this.isClosed = true;
    this.committed?.close();
    this.unsent.length = 0;
    for (const { round } of this.sent.splice(0)) round.close();
  }

  private schedule(): void {
    if (this.isScheduled || this.unsent.length === 0) return;
    const { timers, parameters } = this.group.kit;
    this.isScheduled = true;
    timers.soon(() => {
      this.isScheduled = false;
      while (!this.isClosed && this.unsent.length > 0 && this.sent.length < (parameters["window"] ?? 1))
        this.send(this.unsent.shift() as Batch);
    });
  }

  private send(batch: Batch): void {
    const { group, owner } = this;
    const { records } = batch;
    const round = new Round(
      group,
      { kind: "append", key: group.key, body: owner.header(), records },
      (from, answer) => {
        if (this.isClosed) return;
        owner.onAnswer(from, answer);
        this.commit();
      },
    );
    this.sent.push({ batch, round });
    round.send();
    if (records.length === 0) round.agree();
    else owner.keep(records, () => round.agree());
  }

  private commit(): void {
    for (let first = this.sent[0]; first?.round.isAgreed === true; first = this.sent[0]) {
      this.sent.shift();
      this.committed?.close();
      this.committed = first.round;
      this.owner.onCommit(first.batch.records, first.round);
      for (const done of first.batch.waiting) done();
    }
    this.schedule();
  }
}
